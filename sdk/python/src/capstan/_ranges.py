"""Scans and deletions of key ranges, which take several requests."""

from time import monotonic
from typing import Any, NamedTuple
from urllib.parse import quote

from ._call import Call, Scope, result_of
from ._cluster import Description
from ._codecs import Codec, Format
from ._errors import OutcomeUnknownError, RefusedError
from ._io import Response
from ._values import Duration, Json, Level, b64, duration_text, int64, seconds

PAGE_ROWS_MAX = 1000


class Range(NamedTuple):
    """The keys with a prefix, from `start` (inclusive) to `end` (exclusive). None sets no bound."""

    prefix: bytes | None
    start: bytes | None
    end: bytes | None

    @staticmethod
    def of[K](codec: Codec[K], prefix: K | None, start: K | None, end: K | None) -> Range:
        bounds = Range(*(None if bound is None else codec.encode(bound) for bound in (prefix, start, end)))
        if bounds.end == b"":
            raise ValueError("end cannot be empty; omit it to continue to the last key")
        return bounds

    def fields(self) -> Json:
        return {f"{name}_base64": b64(bound) for name, bound in zip(self._fields, self, strict=True) if bound}

    def query(self) -> str:
        return "".join(f"{name}={bound}&" for name, bound in self.fields().items())

    def route(self) -> str:
        return f"/keys?{self.query()}"

    def contains(self, key: bytes) -> bool:
        above = key.startswith(self.prefix or b"") and key >= (self.start or b"")
        return above and (self.end is None or key < self.end)


def row_limit(limit: int | None) -> int:
    if limit is not None and int64("limit", limit) < 0:
        raise ValueError(f"limit cannot be negative, but is {limit}")
    return 2**63 if limit is None else limit


class Pages[K, V]:
    """The pages of a scan or query. Each has its own timeout, and all come from one keyspace, even if converted."""

    def __init__(
        self,
        scope: Scope,
        form: Format[K, V],
        route: str,
        limit: int | None,
        reverse: bool,
        level: Level | None,
        snapshot: Duration | None,
        keys_only: bool = False,
        cursor: str | None = None,
    ) -> None:
        self._scope = scope
        self._form = form
        self._level = level
        self._left = row_limit(limit)
        self._route = f"{route}{'reverse&' * reverse}{'keys_only&' * keys_only}"
        self._first = "" if snapshot is None else f"snapshot={duration_text('snapshot', snapshot)}&"
        self.cursor = cursor
        self._pinned: Description | None = None

    async def next(self) -> list[Json] | None:
        """Returns the rows of the next page, which may be empty, or None after the last page."""
        if self._left <= 0:
            return None
        position = f"cursor={quote(self.cursor, safe='')}&" if self.cursor else self._first
        route = f"{self._route}{position}limit={min(self._left, PAGE_ROWS_MAX)}&"
        call = self._scope.read(route, result_of, self._level, None)
        call.pinned = self._pinned
        page = await call.run()
        if call.description is not None and call.description.siblings:
            advice = "read its counters, sets and maps by name"
            raise RefusedError("OPERATION_UNSUPPORTED", f"a keyspace with siblings cannot be scanned; {advice}")
        rows = [row for row in page["rows"] if self._form.is_visible(row)]
        self._pinned = call.description
        self.cursor = page.get("cursor")
        self._left = self._left - len(rows) if "cursor" in page else 0
        return rows


class RangeDeletion:
    """The steps of a range deletion. One that stops midway has an unknown outcome, and settling resumes it."""

    def __init__(self, scope: Scope, bounds: Range) -> None:
        if not bounds.prefix and not (bounds.start and bounds.end):
            raise ValueError("give a nonempty prefix, or start and end; to delete all rows, drop the keyspace")
        self._scope = scope
        self._route = bounds.route() + scope.quorum_query()
        self._cursor: str | None = ""
        self._deleted = 0
        self._pinned: Description | None = None
        self._unknown: Call[None] | None = None

    async def run(self, timeout: float) -> int:
        try:
            while self._cursor is not None:
                await self._step(monotonic() + timeout)
        except (RefusedError, OutcomeUnknownError) as e:
            if isinstance(e, RefusedError) and not self._cursor:
                raise
            message = f"the deletion stopped after at least {self._deleted} rows; settle() resumes it ({e})"
            raise OutcomeUnknownError("OUTCOME_UNKNOWN", message, self._resume) from e
        return self._deleted

    async def _step(self, deadline: float) -> None:
        if self._unknown is not None:
            return await self._unknown.settle(deadline)
        description = self._pinned or await self._scope.cluster.describe(self._scope.name, deadline)
        call = self._scope.write("DELETE", self._route + (self._cursor or ""), self._advance)
        call.keyed = not description.siblings
        call.pinned = self._pinned
        try:
            await call.run(deadline)
        except OutcomeUnknownError:
            self._pinned, self._unknown = call.description, call
            raise
        self._pinned = call.description

    def _advance(self, response: Response) -> None:
        step = result_of(response)
        self._unknown = None
        self._deleted += step["deleted"]
        self._cursor = f"cursor={step['cursor']}&" if "cursor" in step else None

    def _resume(self, timeout: Duration | None) -> Any:
        limit = self._scope.timeout if timeout is None else seconds("timeout", timeout)
        return self._scope.cluster.io.expose(self.run(limit))
