"""The nodes of a cluster, and the attempts of one request at them."""

import json
import re
from collections.abc import Sequence
from time import monotonic, time
from typing import NamedTuple
from urllib.parse import urlsplit

from ._errors import RefusedError
from ._io import Io, NetworkError, Response, backoff

_ATTEMPT_SECONDS_MAX = 2.0
_ATTEMPT_SECONDS_MIN = 0.005
# A retry with less time would probably time out, which hides the cause and makes a refused write unknown.
_RETRY_SECONDS_MIN = 0.1
# A shard remembers an idempotency key for an hour, after which a retry would be applied again.
_RESEND_SECONDS_MAX = 55 * 60

# A shard stores these results under the idempotency key, so they also settle earlier attempts.
_RESULTS = frozenset({"CONDITION_FAILED", "ROW_ABSENT", "NOT_A_NUMBER", "NUMBER_OVERFLOW"})
_UNTRUSTED = "CERTIFICATE_UNTRUSTED"
# Release 4 lacks the parameters in which this library sends keys, and some paths. These are its refusals.
_RELEASE_4 = re.compile(r"unexpected parameter '\w+_base64'|no such path;")

OUTAGES = frozenset(
    {"UNAVAILABLE", "OVERLOADED", "NOT_LEADER", "NOT_A_REPLICA", "NOT_CAUGHT_UP", "EPOCH_STALE", "REPLICA_FAILED"}
)
"""The codes of refusals that pass with time."""


class Failure(NamedTuple):
    """The failure of one attempt."""

    code: str
    message: str
    refused: bool
    transient: bool
    unusable: bool = False
    """True if no retry at this node can succeed, although another node may serve the request."""

    @staticmethod
    def of(url: str, status: int, body: bytes) -> Failure:
        if status == 414:
            return Failure("LIMIT_EXCEEDED", "the request's keys or values are too long for a URL", True, False)
        try:
            error = json.loads(body)["error"]
            code, refused = error["code"], error["outcome"] == "refused"
            if refused and _RELEASE_4.match(error["message"]):
                message = f"{url} runs release 4, and this library needs release 5 or later; upgrade the node"
                return Failure("VERSION_UNSUPPORTED", message, True, True, unusable=True)
            transient = error["retryable"] or code in ("DEADLINE_EXCEEDED", "OUTCOME_UNKNOWN")
            return Failure(code, error["message"], refused, transient)
        except ValueError, LookupError, TypeError:
            message = f"{url} is not a Capstan node, or a proxy has failed: status {status}, {body[:100]!r}"
            return Failure("UNAVAILABLE", message, False, status >= 500 or status in (408, 429))

    def error(self) -> RefusedError:
        # In the manual, these two codes mean an unknown outcome, which a refused call does not have.
        timed_out = self.code in ("DEADLINE_EXCEEDED", "OUTCOME_UNKNOWN")
        return RefusedError("UNAVAILABLE" if timed_out else self.code, self.message)


class Request:
    """An HTTP request that may be sent several times. `target` ends with ? or &, if it takes a timeout."""

    __slots__ = ("body", "headers", "in_doubt", "method", "repeatable", "started", "target", "wait")

    def __init__(self, method: str, target: str, headers: dict[str, str], body: bytes | None = None) -> None:
        self.method = method
        self.target = target
        self.headers = headers
        self.body = body
        self.repeatable = True
        self.wait = 0.0
        """The time for which the node may deliberately delay its response."""
        self.in_doubt = False
        """True while an attempt is in flight, and from the first attempt of unknown outcome on."""
        self.started: tuple[float, float] | None = None
        """The monotonic and the wall-clock time of a write's first attempt."""

    def may_be_applied_twice(self) -> bool:
        """Uses both clocks, because the monotonic one may stop while a machine sleeps."""
        if not self.in_doubt or self.started is None:
            return False
        age = max(monotonic() - self.started[0], time() - self.started[1])
        return not self.repeatable or age >= _RESEND_SECONDS_MAX


class Nodes:
    """The addresses of a cluster. Requests stay with one node until it fails. Thread-safe."""

    def __init__(self, io: Io, urls: str | Sequence[str], token: str | None, region: str | None) -> None:
        self.io = io
        self.urls = [_origin(url) for url in (urls.split(",") if isinstance(urls, str) else urls)]
        if not self.urls:
            raise ValueError("give at least one URL, such as http://127.0.0.1:7600")
        self.headers: dict[str, str] = {}
        if token is not None:
            self.headers["Authorization"] = "Bearer " + _word("token", token.strip())
        if region is not None:
            self.headers["Capstan-Region"] = _word("region", region)
        self.preferred = 0
        self.closed = False

    def require_open(self) -> None:
        if self.closed:
            raise RefusedError("CLIENT_CLOSED", "the client is closed; create a new one")

    def avoid(self, node: int) -> int:
        """Returns the node to try after one has failed, which later requests then try first."""
        following = (node + 1) % len(self.urls)
        if self.preferred == node:
            self.preferred = following
        return following

    def attempt_limit(self, timeout: float, timeouts: int) -> float:
        """Returns a time that gets past two silent nodes, and then grows for a request that is just slow."""
        return min(timeout / 4, _ATTEMPT_SECONDS_MAX) * 2.0 ** min(max(0, timeouts - 1), 10)

    async def exchange(self, request: Request, deadline: float) -> Response | Failure:
        """Tries nodes in turn until one has a result, a retry cannot help, or the deadline has passed."""
        node, failures, timeouts = self.preferred, 0, 0
        now = monotonic()
        timeout = deadline - now - request.wait
        failure, unusable = None, 0
        while deadline - now > _ATTEMPT_SECONDS_MIN and not self.closed:
            if request.may_be_applied_twice():
                return Failure("OUTCOME_UNKNOWN", "the cluster would not recognize a retry", False, False)
            limit = max(self.attempt_limit(timeout, timeouts), _ATTEMPT_SECONDS_MIN)
            total = min(limit + request.wait, deadline - now) if request.repeatable else deadline - now
            outcome, retry_after = await self._attempt(request, self.urls[node], min(limit, total), total)
            if isinstance(outcome, Response):
                if failures:
                    self.preferred = node
                return outcome
            failure = outcome
            if not failure.transient:
                return failure
            node = self.avoid(node)
            if request.in_doubt and not request.repeatable:
                return failure
            unusable = unusable + 1 if failure.unusable else 0
            if unusable == len(self.urls):
                return failure._replace(transient=False)
            failures += 1
            timeouts += monotonic() - now > total * 0.75
            if failures % len(self.urls) == 0:
                pause = retry_after + backoff(failures // len(self.urls), 0.01, 0.5)
                if monotonic() + pause >= deadline:
                    break
                await self.io.sleep(pause)
            now = monotonic()
            if deadline - now < min(_RETRY_SECONDS_MIN, timeout / 10):
                break
        if self.closed:
            return Failure("CLIENT_CLOSED", "the client is closed; create a new one", True, False)
        return failure or Failure("UNAVAILABLE", "the timeout passed before the request was sent", True, True)

    async def _attempt(
        self, request: Request, url: str, connect: float, total: float
    ) -> tuple[Response | Failure, float]:
        target = request.target
        if target[-1] in "?&":
            # The node gives up first, because its error says whether the request may have taken effect.
            target = f"{target}timeout={int(min(total, 3600) * 900)}ms"
        earlier, request.in_doubt = request.in_doubt, True
        try:
            response = await self.io.send(
                url, request.method, target, request.headers, request.body, connect * 0.9, total
            )
        except NetworkError as e:
            request.in_doubt = earlier or e.sent
            if e.untrusted:
                return Failure(_UNTRUSTED, f"{url}: {e}; pass the cluster's CA in tls", True, True, unusable=True), 0
            return Failure("UNAVAILABLE", f"{url}: {e}", not e.sent, True), 0
        if 200 <= response.status < 300:
            return response, 0
        failure = Failure.of(url, response.status, response.body)
        if failure.code in _RESULTS:
            return response, 0
        request.in_doubt = earlier or not failure.refused
        retry_after = response.headers.get("Retry-After", "") if response.status == 429 else ""
        return failure, int(retry_after) if retry_after.isdecimal() else 0


def _origin(url: str) -> str:
    parts = urlsplit(url.strip())
    if parts.username is not None:
        raise ValueError("a URL cannot contain credentials; pass token= instead")
    plain = parts.path in ("", "/") and not parts.query and not parts.fragment
    if parts.scheme not in ("http", "https") or not parts.hostname or parts.port == 0 or not plain:
        raise ValueError(f"expected the URL of a node's HTTP API, such as http://127.0.0.1:7600, not {url!r}")
    return f"{parts.scheme}://{parts.netloc}"


def _word(name: str, text: str) -> str:
    if not re.fullmatch(r"[!-~]+", text):
        raise ValueError(f"the {name} must be one word of ASCII characters")
    return text
