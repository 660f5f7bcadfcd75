"""Runs the commands on standard input, and prints what programs can rely on in their answers, one fact on each line.

That is the exit code, each JSON field with its type, and each metric with its type and the names of its labels.
"""

import json
import re
import subprocess
import sys
from collections.abc import Iterator


def fields(value: object, path: str = "") -> Iterator[str]:
    """All items of a list have the same path. Null has no type, so a later release may give the field a value."""
    yield path
    if value is not None:
        yield f"{path} is {type(value).__name__}"
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from fields(inner, f"{path}.{name}")
    elif isinstance(value, list):
        for inner in value:
            yield from fields(inner, f"{path}[]")


def json_fields(text: str) -> Iterator[str]:
    """The text has one or more documents."""
    while text := text.lstrip():
        value, end = json.JSONDecoder().raw_decode(text)
        yield from fields(value)
        text = text[end:]


def metrics(text: str) -> Iterator[str]:
    for line in text.splitlines():
        if line.startswith("# TYPE "):
            yield line
        elif name := re.match(r"\w+", line):
            yield " ".join([name[0], *sorted(re.findall(r'(\w+)="(?:\\.|[^"\\])*"', line))])


def main() -> None:
    for command in sys.stdin.read().splitlines():
        done = subprocess.run(command.split(), stdout=subprocess.PIPE, text=True, check=False)
        try:
            facts = set(json_fields(done.stdout) if "json" in command else metrics(done.stdout))
        except json.JSONDecodeError as error:
            sys.exit(f"{command}: {error}:\n{done.stdout}")
        if not facts:
            sys.exit(f"{command}: no output, exit code {done.returncode}")
        for fact in [f"exit code {done.returncode}", *sorted(facts)]:
            print(f"{command}: {fact}")


if __name__ == "__main__":
    main()
