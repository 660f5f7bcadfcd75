"""Lets the pacemaker plugin of sos read the version of Systole's stand-in package `pcs`.

sos parses that version by PEP 440, and drops the whole plugin if it has a Debian epoch. The stand-in needs its epoch for upgrades.
"""

from typing import Any

from sos.report.plugins import IndependentPlugin, Plugin  # type: ignore[import-not-found]


class SystolePcs(Plugin, IndependentPlugin):  # type: ignore[misc]
    short_desc = "Systole's pcs"
    plugin_name = "systole_pcs"
    profiles = ("cluster",)
    packages = ("systole-pcs",)

    def __init__(self, commons: dict[str, Any]) -> None:
        # sos creates all plugins, the unselected ones too, before it sets up the first
        super().__init__(commons)
        pcs = self.policy.package_manager.pkg_by_name("pcs")
        if pcs:
            pcs["version"] = ".".join(pcs["version"]).split(":")[-1].split("+")[0].split(".")

    def setup(self) -> None:
        self.add_cmd_output("systole --version")
