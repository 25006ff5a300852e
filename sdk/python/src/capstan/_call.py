"""One read or write in a keyspace: its session, its identity, and its outcome."""

import json
import os
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from time import monotonic
from typing import Any, NoReturn

from ._cluster import Cluster, Description, enter
from ._errors import CapstanError, ConditionFailedError, OutcomeUnknownError, RefusedError
from ._io import Response, backoff, log, mutex
from ._nodes import Failure, Request
from ._tokens import Tokens
from ._values import Bounded, Duration, Json, Level, Quorum, duration_text, seconds

_TICKS_PER_MILLI = 4096
_CLOCK_STEP_TICKS = 5000 * _TICKS_PER_MILLI

_last_tick = 0


def new_key() -> str:
    """Returns a UUIDv7 above all earlier ones of this process. In an EVENTUAL keyspace, it is the stamp."""
    global _last_tick
    with mutex:
        now = time.time_ns() * _TICKS_PER_MILLI // 1_000_000
        # After the clock was set back by much, nodes would refuse keys that continue from the old time.
        tick = _last_tick = _last_tick + 1 if now <= _last_tick < now + _CLOCK_STEP_TICKS else now
    t, r = f"{tick:015x}", os.urandom(8).hex()
    return f"{t[:8]}-{t[8:12]}-7{t[12:]}-8{r[:3]}-{r[3:15]}"


@dataclass(frozen=True, slots=True)
class Scope:
    """A keyspace, as one session uses it with one set of options."""

    cluster: Cluster
    tokens: Tokens
    name: str
    path: str
    timeout: float
    level: Level | None = None
    quorum: Quorum | None = None
    on_receipt: Callable[[Json], object] | None = None

    def deadline(self) -> float:
        return monotonic() + self.timeout

    def quorum_query(self) -> str:
        return "" if self.quorum is None else f"quorum={self.quorum}&"

    def read[T](
        self,
        route: str,
        finish: Callable[[Response], T],
        level: Level | None,
        keys: Iterable[bytes] | None,
        body: bytes | None = None,
    ) -> Call[T]:
        """Returns a read of the keys, or of a range if they are None."""
        level = self.level if level is None else level
        if level in (None, "session") and self.tokens.in_doubt(self.name, keys):
            level = "strong"
        route += level_query(level) + self.quorum_query()
        call = Call(self, "GET" if body is None else "POST", route, finish, body)
        call.level = level
        return call

    def write[T](self, method: str, route: str, finish: Callable[[Response], T], body: bytes | None = None) -> Call[T]:
        call = Call(self, method, route, finish, body)
        call.writes = call.keyed = True
        return call


def level_query(level: Level | None) -> str:
    if level is None:
        return ""
    if isinstance(level, Bounded):
        return f"level=bounded&max_staleness={duration_text('max_staleness', level.max_staleness)}&"
    if level not in ("strong", "session", "eventual"):
        raise ValueError(f"level must be 'strong', 'session', 'eventual' or Bounded(seconds), not {level!r}")
    return f"level={level}&"


def result_of(response: Response) -> Json:
    """Returns the JSON of a successful response, or raises the refusal that is the request's result."""
    fields: Json = json.loads(response.body.decode())
    if response.status < 300:
        return fields
    error = fields["error"]
    if response.status != 412:
        raise RefusedError(error["code"], error["message"])
    failed = ConditionFailedError(error["code"], error["message"])
    failed.index = error.get("index")
    raise failed


class Call[T]:
    """A call whose `finish` turns the response into the result. Callers adjust the attributes before `run`."""

    writes = False
    keyed = False
    """True if the write gets a new idempotency key. A write without any key is sent only once."""
    level: Level | None = None
    headers: dict[str, str] | None = None
    pinned: Description | None = None
    """The only incarnation of the keyspace in which the call may run."""
    rows: Sequence[tuple[str, bytes]] = ()
    """The rows that the write changes atomically, which are in doubt while its outcome is unknown."""
    bound = True
    """False if the request does not name the incarnation of its keyspace."""
    wait = 0.0

    description: Description
    in_doubt = False
    may_settle = True
    """False if the last failure of a write of unknown outcome will not pass with time."""
    _request: Request
    _sent: list[str]
    _result: Callable[[], T] | None = None

    def __init__(
        self,
        scope: Scope,
        method: str,
        route: str,
        finish: Callable[[Response], T],
        body: bytes | None = None,
    ) -> None:
        self._scope = scope
        self._method = method
        self._route = route
        self._finish = finish
        self._body = body

    async def run(self, deadline: float | None = None) -> T:
        scope = self._scope
        cluster = scope.cluster
        if deadline is None:
            deadline = monotonic() + scope.timeout
        restarts = 0
        while True:
            self.description = (
                self.pinned or cluster.known.get(scope.name) or await cluster.describe(scope.name, deadline)
            )
            try:
                response = await self._exchange(deadline, first=True)
            except RefusedError as refusal:
                await self._prepare_restart(refusal, restarts, deadline)
                restarts += 1
            else:
                return self._finish(response)

    async def _prepare_restart(self, refusal: RefusedError, restarts: int, deadline: float) -> None:
        """Removes the cause of a refusal of all attempts so far, or raises it."""
        scope = self._scope
        if refusal.code in ("KEYSPACE_GONE", "KEYSPACE_UNKNOWN"):
            scope.cluster.known.pop(scope.name, None)
            if self.pinned or refusal.code == "KEYSPACE_UNKNOWN":
                raise refusal
        elif refusal.code != "STAMP_TOO_OLD" or not self.keyed:
            raise refusal
        pause = backoff(restarts, 0.002, 0.25)
        if monotonic() + 2 * pause >= deadline:
            raise refusal
        await scope.cluster.io.sleep(pause)

    async def _exchange(self, deadline: float, *, first: bool) -> Response:
        scope = self._scope
        cluster, tokens = scope.cluster, scope.tokens
        takes_turns = not cluster.merges_tokens
        if takes_turns:
            await enter(tokens.turn, deadline)
        claimed: list[str] = []
        try:
            if first:
                if takes_turns or self._depends_on_session():
                    self._prepare(await tokens.covering(deadline))
                else:
                    self._prepare(claimed := tokens.claim())
            elif takes_turns:
                self._carry(await tokens.covering(deadline))
            outcome = await self._send(deadline)
            if isinstance(outcome, Failure):
                self._fail(outcome)
            if token := outcome.headers.get("Capstan-Session"):
                tokens.replace(self._sent, token)
                claimed = []
        finally:
            if claimed:
                tokens.unclaim(claimed)
            if takes_turns:
                tokens.turn.release()
        if self.in_doubt:
            self._set_doubting(False)
        if takes_turns and "Capstan-Incarnation" in outcome.headers:
            cluster.note_upgrade()
        if scope.on_receipt is not None and (receipt := outcome.headers.get("Capstan-Receipt")):
            try:
                scope.on_receipt(json.loads(receipt))
            except Exception:  # The call itself has its result.
                log.exception("The function on_receipt has failed")
        return outcome

    def _depends_on_session(self) -> bool:
        if self.writes or self.level == "strong":
            return not self.description.strong
        return self.level != "eventual"

    def _prepare(self, sent: list[str]) -> None:
        """Fixes the request for all attempts. The key is newer than all that the tokens record."""
        headers = self._scope.cluster.nodes.headers.copy()
        if self.headers:
            headers.update(self.headers)
        if self.bound and self.description.incarnation is not None:
            headers["Capstan-Incarnation"] = self.description.incarnation
        request = self._request = Request(self._method, self._scope.path + self._route, headers, self._body)
        request.wait = self.wait
        self._carry(sent)
        if self.writes:
            if self.keyed:
                headers["Idempotency-Key"] = new_key()
            request.repeatable = "Idempotency-Key" in headers
            request.started = monotonic(), time.time()

    def _carry(self, sent: list[str]) -> None:
        self._sent = sent
        if sent:
            self._request.headers["Capstan-Session"] = ",".join(sent)

    async def _send(self, deadline: float) -> Response | Failure:
        try:
            return await self._scope.cluster.nodes.exchange(self._request, deadline)
        except BaseException:  # A canceled or interrupted write may still be applied.
            if self.writes and self._request.in_doubt:
                self._set_doubting(True)
            raise

    def _set_doubting(self, doubting: bool) -> None:
        with mutex:
            if self.in_doubt != doubting:
                self.in_doubt = doubting
                self._scope.tokens.count_doubt(self.rows, 1 if doubting else -1)

    def _fail(self, failure: Failure) -> NoReturn:
        if self.writes and self._request.in_doubt:
            self._set_doubting(True)
            self.may_settle = failure.transient
            raise self._unknown(f"{failure.code}: {failure.message}")
        raise failure.error()

    def _unknown(self, reason: str) -> OutcomeUnknownError:
        if self._request.repeatable:
            advice = "call settle() instead of repeating it"
        else:
            advice = "it has no idempotency key, so it cannot be settled"
        message = f"the write in '{self._scope.name}' may have been applied; {advice} ({reason})"
        return OutcomeUnknownError("OUTCOME_UNKNOWN", message, self._resume)

    def _resume(self, timeout: Duration | None) -> Any:
        limit = self._scope.timeout if timeout is None else seconds("timeout", timeout)
        return self._scope.cluster.io.expose(self.settle(monotonic() + limit))

    async def settle(self, deadline: float) -> T:
        """Continues a write of unknown outcome. A final result is computed once, and then repeated."""
        if self._result is None:
            try:
                response = await self._exchange(deadline, first=False)
            except RefusedError as e:
                raise self._unknown(str(e)) from e
            with mutex:
                self._result = self._result or _remember(self._finish, response)
        return self._result()


def _remember[T](finish: Callable[[Response], T], response: Response) -> Callable[[], T]:
    try:
        value = finish(response)
    except CapstanError as e:
        error = e

        def fail() -> T:
            raise error

        return fail
    return lambda: value
