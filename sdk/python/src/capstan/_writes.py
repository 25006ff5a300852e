"""The buffered writes of one key in a transaction, and their combined effect. Does no I/O."""

import re
from typing import NamedTuple

from ._errors import RefusedError
from ._values import INT_MAX, INT_MIN, Json, b64


class Replace(NamedTuple):
    """A put, or a delete if the value is None. With `keep_expiry`, the TTL applies only to a new row."""

    value: bytes | None
    ttl_millis: int | None = None
    keep_expiry: bool = False

    def fields(self) -> Json:
        if self.value is None:
            return {"op": "delete"}
        return {"op": "put", "value_base64": b64(self.value), "keep_expiry": self.keep_expiry, **_ttl(self)}


class Add(NamedTuple):
    """An increment with inclusive bounds for its sum."""

    by: int
    low: int
    high: int
    ttl_millis: int | None

    def fields(self) -> Json:
        # With bounds, even trivial ones, concurrent increments of a row do not wait for each other.
        return {"op": "increment", "by": self.by, "min": self.low, "max": self.high, **_ttl(self)}

    def apply(self, key: bytes, value: bytes | None) -> Replace:
        """Returns the equivalent put, or raises as the shard would."""
        text = b"0" if value is None else value
        if not re.fullmatch(rb"-?[0-9]{1,19}", text) or not INT_MIN <= int(text) <= INT_MAX:
            raise RefusedError("NOT_A_NUMBER", f"{key!r} is not a 64-bit integer; nothing was written")
        total = int(text) + self.by
        if not self.low <= total <= self.high:
            raise RefusedError(
                "OUT_OF_BOUNDS" if INT_MIN <= total <= INT_MAX else "NUMBER_OVERFLOW",
                f"{key!r} is {int(text)}, and adding {self.by} exceeds its bounds; nothing was written",
            )
        return Replace(b"%d" % total, self.ttl_millis, True)


Write = Replace | Add


def _ttl(write: Write) -> Json:
    return {} if write.ttl_millis is None else {"ttl": f"{write.ttl_millis}ms"}


def combine(key: bytes, writes: list[Write], stored: bytes | None) -> Replace:
    """Returns the put or delete that has the effect of the writes on the stored value."""
    result: Replace | None = None
    for write in writes:
        step = write.apply(key, stored if result is None else result.value) if isinstance(write, Add) else write
        if result is None or not step.keep_expiry:
            result = step
        elif result.value is None:
            result = step._replace(keep_expiry=False)
        else:
            result = result._replace(value=step.value)
    assert result is not None
    return result


def blind(key: bytes, writes: list[Write]) -> Write | None:
    """Returns one write with the same effect on any stored value, or None if the row must be read."""
    total = writes[0]
    if isinstance(total, Replace):
        return combine(key, writes, None)
    for write in writes[1:]:
        if not isinstance(write, Add):
            return None
        low, high = max(total.low + write.by, write.low), min(total.high + write.by, write.high)
        total = Add(total.by + write.by, low, high, total.ttl_millis)
        if low > high or not INT_MIN <= total.by <= INT_MAX:
            return None
    return total
