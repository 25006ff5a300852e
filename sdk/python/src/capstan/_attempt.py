"""One attempt of an optimistic transaction: its reads, its buffered writes and its commit."""

from collections.abc import Callable, Iterable
from datetime import UTC, datetime, timedelta
from typing import NamedTuple

from ._call import Call, Scope, result_of
from ._cluster import Cluster, Description, path_of
from ._errors import ConditionFailedError, LockLostError, RefusedError
from ._io import Response
from ._locks import Hold
from ._ranges import PAGE_ROWS_MAX, Range
from ._tokens import Tokens
from ._values import Json, b64, field_bytes, to_json
from ._writes import Add, Write, blind, combine

_STEPS_MAX = 512


class RowId(NamedTuple):
    keyspace: str
    key: bytes

    def step(self, fields: Json) -> Json:
        return {"keyspace": self.keyspace, "key_base64": b64(self.key), **fields}


class PageId(NamedTuple):
    keyspace: str
    bounds: Range
    limit: int
    reverse: bool


class Conflict(RefusedError):
    """A failed condition of a transaction, which may succeed if its body runs again."""

    step: Json


class Attempt:
    """The state of one run of a body. Reads are repeatable, and the commit validates them."""

    def __init__(self, cluster: Cluster, tokens: Tokens, deadline: float) -> None:
        self.cluster = cluster
        self.tokens = tokens
        self._deadline = deadline
        self.keyspaces: dict[str, Description] = {}
        self._fetched: dict[RowId | PageId, tuple[Json, object]] = {}
        """Each result, with an object that identifies the snapshot from which it came."""
        self.used: dict[RowId | PageId, Json] = {}
        self.writes: dict[RowId, list[Write]] = {}
        self.holds: list[Hold] = []
        self.failed_call: BaseException | None = None
        self.unfinished = 0
        """The claims and releases of unique values that the body has yet to await."""
        self.ended = False

    def require_open(self) -> None:
        if self.ended:
            raise RuntimeError("the transaction has ended; use it only inside its body")

    async def fetch(self, reads: Iterable[RowId | PageId]) -> None:
        """Reads, at one instant, the rows and pages that this attempt does not have yet."""
        missing = [read for read in dict.fromkeys(reads) if read not in self._fetched]
        if not missing:
            return
        results = await self._send([_read_step(read) for read in missing], lambda results: results)
        snapshot = object()
        for read, result in zip(missing, results, strict=True):
            self._fetched.setdefault(read, (result, snapshot))
            for row in result.get("rows", ()):
                self._fetched.setdefault(RowId(read.keyspace, field_bytes(row, "key") or b""), (row, snapshot))

    def _use(self, read: RowId | PageId) -> Json:
        return self.used.setdefault(read, self._fetched[read][0])

    async def rows(self, ids: list[RowId]) -> list[Json | None]:
        """Returns the rows as the writes before this call leave them."""
        self.require_open()
        writes = {row: list(self.writes.get(row, ())) for row in ids}
        stored = [row for row in ids if _reads_stored(writes[row])]
        await self.fetch(stored)
        self.require_open()
        used = {row: self._use(row) for row in stored}
        return [_overlay(row.key, writes[row], used.get(row, {})) for row in ids]

    async def scan(
        self, keyspace: str, bounds: Range, limit: int, reverse: bool, is_visible: Callable[[Json], bool]
    ) -> list[Json]:
        self.require_open()
        writes = {row.key: list(each) for row, each in self.writes.items() if row.keyspace == keyspace}
        found: list[Json] = []
        while len(found) < limit:
            read = PageId(keyspace, bounds, min(limit - len(found), PAGE_ROWS_MAX), reverse)
            await self.fetch([read])
            self.require_open()
            page = self._use(read)
            covered, following = bounds, field_bytes(page, "next")
            if following is not None:
                below, above = bounds._replace(end=following), bounds._replace(start=following)
                covered, bounds = (above, below) if reverse else (below, above)
            stored = {field_bytes(row, "key") or b"": row for row in page["rows"]}
            for key in sorted(stored.keys() | filter(covered.contains, writes), reverse=reverse):
                if len(found) < limit:
                    row = _overlay(key, writes.get(key, []), stored.get(key, {}))
                    found += [row] if row is not None and is_visible(row) else []
            if following is None:
                break
        return found

    def _checks(self, written: Iterable[RowId] = ()) -> list[Json]:
        """Returns the steps that validate the locks and the reads, other than those of written rows."""
        skipped = set(written)
        checks = [_hold_check(hold) for hold in self.holds]
        for read, result in self.used.items():
            if isinstance(read, PageId):
                checks.append(result["check"])
            elif read not in skipped:
                checks.append(read.step({"op": "check", **_unchanged(result)}))
        return checks

    async def validate(self) -> None:
        """Raises Conflict unless all reads held at one instant, or LockLostError."""
        if self.holds or len({id(self._fetched[read][1]) for read in self.used}) > 1:
            await self._send(self._checks(), lambda results: None)

    async def commit[T](self, result: T, last: Json | None) -> T:
        """Applies the writes and the step `last`, and returns the result, also when it is settled later."""
        if not self.writes and last is None:
            await self.validate()
            return result
        try:
            steps = await self._write_steps()
        except RefusedError as e:
            if e.code in ("OUT_OF_BOUNDS", "NOT_A_NUMBER", "NUMBER_OVERFLOW"):
                await self.validate()
            raise
        try:
            steps += self._checks(self.writes) + ([last] if last else [])
            return await self._send(steps, lambda results: result, writes=True)
        except RefusedError as e:
            out_of_bounds = isinstance(e, Conflict) and e.step["op"] == "increment"
            if out_of_bounds or e.code in ("NOT_A_NUMBER", "NUMBER_OVERFLOW"):
                await self._recheck_increments()
                raise _conflict({"op": "increment"}) from e
            raise

    async def _write_steps(self) -> list[Json]:
        """Returns a step for each written row. That of a row that was read also validates the read."""
        unread = {row: blind(row.key, each) for row, each in self.writes.items() if row not in self.used}
        await self.fetch(row for row, write in unread.items() if write is None)
        steps = []
        for row, writes in self.writes.items():
            if (write := unread.get(row)) is not None:
                steps.append(row.step(write.fields()))
            else:
                stored = self._use(row)
                write = combine(row.key, writes, field_bytes(stored, "value"))
                steps.append(row.step(write.fields() | _unchanged(stored)))
        return steps

    async def _recheck_increments(self) -> None:
        """Raises the failure of an increment, unless it stems from a stale read, or has passed since."""
        rows = [row for row, each in self.writes.items() if row not in self.used and isinstance(each[0], Add)]
        steps = [_read_step(row) for row in rows] + self._checks()
        for row, stored in zip(rows, await self._send(steps, lambda results: results), strict=False):
            combine(row.key, self.writes[row], field_bytes(stored, "value"))

    async def _send[T](self, steps: list[Json], finish: Callable[[list[Json]], T], *, writes: bool = False) -> T:
        if len(steps) > _STEPS_MAX:
            message = f"the transaction has {len(steps)} keys and ranges, and the limit is {_STEPS_MAX}"
            raise RefusedError("LIMIT_EXCEEDED", message + "; divide it into smaller ones")
        sent = [await self._bound(step) for step in steps]

        def finish_response(response: Response) -> T:
            try:
                return finish(result_of(response)["results"])
            except ConditionFailedError as e:
                failed = steps[e.index or 0]
                lost = next((hold for hold in self.holds if _hold_check(hold) == failed), None)
                raise (_conflict(failed) if lost is None else lock_lost(lost)) from None

        name = steps[0]["keyspace"]
        scope = Scope(self.cluster, self.tokens, name, path_of(name), self.cluster.timeout)
        call = Call(scope, "POST", "/transact?", finish_response, to_json({"steps": sent}))
        call.writes = call.keyed = writes
        call.level = "strong"
        call.pinned = self.keyspaces.get(name) or await self.cluster.describe(name, self._deadline)
        call.rows = list(self.writes) if writes else ()
        return await call.run(self._deadline)

    async def _bound(self, step: Json) -> Json:
        """Ties a step to the incarnation of its keyspace that this attempt saw first."""
        if step["op"] == "advance":
            return {name: field for name, field in step.items() if name != "keyspace"}
        name = step["keyspace"]
        if name not in self.keyspaces:
            self.keyspaces.setdefault(name, await self.cluster.describe_transactional(name, self._deadline))
        incarnation = self.keyspaces[name].incarnation
        return step if incarnation is None else {"incarnation": incarnation, **step}


def lock_lost(hold: Hold) -> LockLostError:
    hold._ended.set()
    message = f"the {hold._rows.label} was released or taken over, so nothing was written; acquire it again"
    return LockLostError("LOCK_LOST", message)


def _hold_check(hold: Hold) -> Json:
    check = {"keyspace": hold._rows.scope.name, **hold._check()}
    return check if hold._keyspace.incarnation is None else {**check, "incarnation": hold._keyspace.incarnation}


def _conflict(step: Json) -> Conflict:
    where = f" in '{step['keyspace']}'" if "keyspace" in step else ""
    message = f"rows{where} changed before the transaction could commit, so nothing was written; run it again"
    conflict = Conflict("TRANSACTION_CONFLICT", message)
    conflict.step = step
    return conflict


def _read_step(read: RowId | PageId) -> Json:
    if isinstance(read, RowId):
        return read.step({"op": "get"})
    options = {"limit": read.limit, "reverse": read.reverse}
    return {"op": "scan", "keyspace": read.keyspace, **read.bounds.fields(), **options}


def _unchanged(stored: Json) -> Json:
    return {"if_version": stored["version"]} if "version" in stored else {"if_exists": False}


def _reads_stored(writes: list[Write]) -> bool:
    return not writes or isinstance(writes[0], Add)


def _overlay(key: bytes, writes: list[Write], stored: Json) -> Json | None:
    """Returns a row after the writes. The commit assigns its version, and its new expiry is an estimate."""
    if not writes:
        return stored if "version" in stored else None
    write = combine(key, writes, field_bytes(stored, "value"))
    if write.value is None:
        return None
    expiry = None
    if write.keep_expiry and "version" in stored:
        expiry = stored.get("expires_at")
    elif write.ttl_millis is not None:
        expiry = (datetime.now(UTC) + timedelta(milliseconds=write.ttl_millis)).isoformat()
    return {"key_base64": b64(key), "value_base64": b64(write.value), "version": "", "expires_at": expiry}
