"""Runs one page of the manual, for .ci/scenarios/manual. Usage: manual.py PAGE DIRECTORY

- Every "$ " command of a console block runs, in order, in one Bash. So does the command of a
  comment "<!-- run: COMMAND -->", which readers do not see.
- A command must exit with 0, unless it is followed by "$ echo $?" and another code.
- Each line that the page shows must match a line of the command's output. "…" matches any text.
  Numbers, units, hex strings and a node's role may differ, except on a line that is only a number,
  and in a block that follows the comment "<!-- exact -->".
- A java block must be an excerpt of a Java file that the page links to. "// …" skips lines.
"""

import re
import select
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path

TIMEOUT_SECONDS = 300
BLOCK = re.compile(
    r"^(?P<exact><!-- exact -->\n+)?(?P<indent> *)```(?P<language>\w*)\n(?P<body>.*?)^ *```"
    r"|^<!-- run: (?P<hidden>[^\n]*) -->",
    re.MULTILINE | re.DOTALL,
)
UNIT = r"(?: ?(?:[mµ]?s|min|[KMGT]iB|[kMG]?B|attempts?)\b)"
ROLE = r"\((?:leader|follower)\)"
VARYING = re.compile(rf"(…|\s+|{ROLE}|[0-9a-f]*\d[0-9a-f]*(?:[.,]\d+)*{UNIT}?)")


class PageError(Exception):
    """A difference between a page and the product."""


@dataclass
class Step:
    """A command, with the output and the exit code that the page gives it."""

    command: str
    output: list[str] = field(default_factory=list)
    status: int = 0
    exact: bool = False


def is_complete(command: str) -> bool:
    """Returns false if the command continues on the next line, as in an open quotation."""
    syntax = subprocess.run(["bash", "-nc", command], capture_output=True, check=False)
    return not command.endswith("\\") and not syntax.stderr


def console_steps(lines: list[str]) -> list[Step]:
    steps: list[Step] = []
    remaining = iter(lines)
    try:
        for line in remaining:
            if line == "$ echo $?":
                steps[-1].status = int(next(remaining))
            elif line.startswith("$ "):
                steps.append(Step(line[2:]))
                while not is_complete(steps[-1].command):
                    steps[-1].command += "\n" + next(remaining)
            elif line.strip():
                steps[-1].output.append(line.strip())
    except (IndexError, StopIteration, ValueError) as error:
        raise PageError("this console block is malformed:\n" + "\n".join(lines)) from error
    return steps


def steps_of(page: str) -> Iterator[Step]:
    for block in BLOCK.finditer(page):
        if block["hidden"]:
            yield Step(block["hidden"])
        elif block["language"] == "console":
            lines = block["body"].splitlines()
            for step in console_steps([line.removeprefix(block["indent"]) for line in lines]):
                yield replace(step, exact=bool(block["exact"]))


def pattern_of(shown: str, exact: bool) -> str:
    if exact or re.fullmatch(r"-?\d+", shown):
        return ".*".join(re.escape(part) for part in shown.split("…"))
    pattern = ""
    for index, part in enumerate(VARYING.split(shown)):
        if index % 2 == 0:
            pattern += re.escape(part)
        elif part == "…":
            pattern += ".*"
        elif re.fullmatch(ROLE, part):
            pattern += ROLE
        else:
            pattern += r"\s*" if part.isspace() else rf"[0-9a-f.,]+{UNIT}?"
    return pattern


def stripped_lines(text: str) -> str:
    return "\n" + "".join(line.strip() + "\n" for line in text.splitlines() if line.strip())


def check_excerpts(path: Path, page: str) -> None:
    links = re.findall(r"]\(([^)]*\.java)\)", page)
    sources = [stripped_lines((path.parent / link).read_text("utf-8")) for link in links]
    for block in BLOCK.finditer(page):
        if block["language"] == "java":
            parts = re.split(r"\n// …(?=\n)", stripped_lines(block["body"]))
            excerpt = ".*".join(re.escape(part) for part in parts)
            if not any(re.search(excerpt, source, re.DOTALL) for source in sources):
                raise PageError(f"no Java file that the page links to has:\n{block['body']}")


class Shell:
    """A Bash that keeps its variables and background jobs from one command to the next."""

    def __init__(self, directory: Path, outputs: Path) -> None:
        self.outputs = outputs
        self.count = 0
        self.bash = subprocess.Popen(
            ["bash"], cwd=directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8"
        )

    def run(self, command: str) -> tuple[int, str]:
        """Returns the exit code, and the standard output followed by the standard error."""
        assert self.bash.stdin and self.bash.stdout
        self.count += 1
        out, err = (self.outputs / f"{self.count}.{name}" for name in ("out", "err"))
        self.bash.stdin.write(f"{{ {command}\n}} >'{out}' 2>'{err}' </dev/null; echo $?\n")
        self.bash.stdin.flush()
        ended = select.select([self.bash.stdout], [], [], TIMEOUT_SECONDS)[0]
        status = self.bash.stdout.readline() if ended else ""
        # Unless it writes to a terminal, kv get adds no line break to a value.
        texts = (file.read_text("utf-8", errors="replace") for file in (out, err))
        output = "".join(text.removesuffix("\n") + "\n" for text in texts if text)
        if not status:
            raise PageError(f"$ {command}\n{output}timed out, or ended the shell")
        return int(status), output


def check_step(step: Step, shell: Shell) -> None:
    status, output = shell.run(step.command)
    print(f"$ {step.command}\n{output}", end="", flush=True)
    if status != step.status:
        raise PageError(f"`{step.command}` exited with {status}, not {step.status}")
    printed = [line.strip() for line in output.splitlines()]
    for shown in step.output:
        pattern = pattern_of(shown, step.exact)
        if shown != "…" and not any(re.fullmatch(pattern, line) for line in printed):
            raise PageError(f"`{step.command}` did not print: {shown}")


def main(path: Path, directory: Path) -> int:
    begun = time.monotonic()
    page = path.read_text("utf-8")
    try:
        check_excerpts(path, page)
        steps = list(steps_of(page))
        if not steps:
            raise PageError("the page has no commands in console blocks")
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as outputs:
            shell = Shell(directory, Path(outputs))
            for step in steps:
                check_step(step, shell)
    except PageError as error:
        print(f"FAILED: {path}: {error}", file=sys.stderr)
        return 1
    print(f"passed: {path}, {len(steps)} commands in {time.monotonic() - begun:.0f} s")
    return 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), Path(sys.argv[2])))
