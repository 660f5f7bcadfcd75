"""Fills command templates with names from a configuration."""

import random
import re
import xml.etree.ElementTree as ET

NAMES = {
    "ALERT": ["alert"],
    "ANY": ["*[@id]"],
    "BUNDLE": ["bundle"],
    "CLONE": ["clone", "master"],
    "CONSTRAINT": ["constraints/*"],
    "DEVICE": ["primitive[@class='stonith']"],
    "GROUP": ["group"],
    "MEMBER": ["group/primitive"],
    "OP": ["op"],
    "PRIMITIVE": ["primitive[@class='ocf']"],
    "RESOURCE": ["primitive", "group", "clone", "master", "bundle"],
    "ROLE": ["acl_role"],
    "RULE": ["rule"],
    "TAG": ["tag"],
    "TAGGED": ["obj_ref"],
}
# Some of these collide with ids that the commands generate.
NEW = [*"abcdefhijk", "a-clone", "g-clone", "g-meta_attributes", "edge", "n1", "9x"]
NODES = ["n1", "n1", "n2", "n2", "far", "guest"]
WRONG_KIND = 0.07


def command(template: str, cib: str, rng: random.Random) -> list[str]:
    """Return the arguments of one command for this configuration."""
    root = ET.fromstring(cib)

    def name(match: re.Match[str]) -> str:
        kind = "ANY" if rng.random() < WRONG_KIND else match[1]
        if kind in NAMES:
            found = [e for path in NAMES[kind] for e in root.iterfind(f".//{path}")]
            return rng.choice([e.attrib["id"] for e in found] or ["missing"])
        return rng.choice({"NEW": NEW, "NODE": NODES}[kind])

    line = re.sub(r"\{(.*?)\}", lambda m: rng.choice(m[1].split("|")), template)
    return re.sub(r"%([A-Z]+)", name, line).split()
