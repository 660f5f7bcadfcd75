"""Replays recorded commands with Systole, and prints each unexplained difference.

usage: replay.py SYSTOLE ANSWERS

Each command starts from the configuration that the original tool had, so that one
difference does not cause others.
"""

import difflib
import json
import os
import re
import subprocess
import sys
import tempfile
import tomllib
import xml.etree.ElementTree as ET
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

KNOWN = Path(__file__).parent / "known.toml"
SETS = {"instance_attributes", "meta_attributes", "utilization", "operations"}
SECTIONS = {"tags", "fencing-topology", "acls", "alerts", "rsc_defaults", "op_defaults"}


def outline(element: ET.Element, path: str = "") -> Iterator[str]:
    """List the elements, without empty sets and without order that has no meaning."""
    if element.tag in SETS | SECTIONS and len(element) == 0:
        return
    values = " ".join(f"{k}={v}" for k, v in sorted(element.attrib.items()))
    yield f"{path}: {element.tag} {values}"

    def rank(child: ET.Element) -> tuple[str, str]:
        return child.tag, child.get("name", "") if child.tag == "nvpair" else ""

    for child in sorted(element, key=rank):
        yield from outline(child, element.get("id", path))


def configuration(cib: str) -> list[str]:
    """Outline the configuration section."""
    return list(outline(ET.fromstring(cib)[0]))


def listing(text: str) -> list[str]:
    """Split output into lines that can be compared."""
    if text.startswith("<?xml"):
        return configuration(text)
    lines = re.sub(r"\x1b\[[0-9;]*m", "", text).splitlines()
    return [it.strip() for it in lines if it and not it.startswith("INFO: ")]


def changed(title: str, theirs: list[str], ours: list[str]) -> list[str]:
    """Return the lines that differ, with - for theirs and + for ours."""
    lines = list(difflib.unified_diff(theirs, ours, n=0))[2:]
    return [f"{title} {line}" for line in lines if not line.startswith("@@")]


def replay(program: Path, line: str) -> str:
    """Describe the difference for one recorded answer; empty if there is none."""
    theirs = json.loads(line)
    cib = Path("cib.xml")
    cib.write_text(theirs["before"])
    ours = subprocess.run(
        [program, *theirs["argv"]],
        env={**os.environ, "CIB_file": "cib.xml", "HOME": "."},
        input="",
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    after = cib.read_text()
    found = []
    if re.search("panicked|/cib/configuration|configured schema", ours.stderr):
        found.append("fault: the error is not about the input")
    if ours.returncode and after != theirs["before"]:
        found.append("fault: a failed command changed the configuration")
    if ours.returncode != theirs["code"]:
        found.append(f"code {theirs['code']} {ours.returncode}")
    else:
        found += changed("cib", configuration(theirs["after"]), configuration(after))
        if ours.returncode == 0 and after == theirs["before"]:
            found += changed("out", listing(theirs["out"]), listing(ours.stdout))
    if not found:
        return ""
    found += [f"theirs: {it}" for it in listing(theirs["err"])[:4]]
    found += [f"ours: {it}" for it in listing(ours.stderr)[:4]]
    return "\n".join([" ".join([theirs["name"], *theirs["argv"]]), *found])


def main() -> bool:
    """Return whether any difference is unexplained."""
    program, answers = (Path(argument).absolute() for argument in sys.argv[1:])
    known = tomllib.loads(KNOWN.read_text())
    counts = Counter[str]()
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        for line in answers.read_text().splitlines():
            text = replay(program, line)
            reasons = [k for k, it in known.items() if re.search(it, text, re.DOTALL)]
            if not text:
                counts["same"] += 1
            elif reasons and "\nfault: " not in text:
                counts[reasons[0]] += 1
            else:
                counts["unexplained"] += 1
                print(text, end="\n\n")
    for reason, count in counts.most_common():
        print(f"{count:5} {reason}")
    return counts["unexplained"] > 0


if __name__ == "__main__":
    sys.exit(main())
