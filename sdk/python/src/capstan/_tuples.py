"""Tuple keys, stored exactly as the Java client stores them. docs/guide/keys.md specifies the text."""

import math
import re
import struct
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from typing import Any
from uuid import UUID

from ._codecs import Codec
from ._values import INT_MIN, int64

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_BILLION = 10**9
_YEAR_0, _YEAR_1, _YEAR_10000 = -62167219200, -62135596800, 253402300800
_SECONDS_MIN, _SECONDS_MAX = -31557014167219200, 31556889864403199
_DAYS_IN_400_YEARS = 146097
_SIGN, _ALL_BITS = 1 << 63, (1 << 64) - 1
_ESCAPES = {c: f"%{c:02x}" for c in range(ord("%") + 1)} | {c: f"|{c:02x}" for c in b"{|}"}
_ESCAPE = re.compile(r"[%|]([0-7][0-9a-f])")


@dataclass(frozen=True, order=True)
class Instant:
    """A time in a tuple key that a datetime cannot hold, because of its nanoseconds or its year."""

    epoch_nanos: int


def tuple_keys(tag: int = 0) -> Codec[tuple[Any, ...]]:
    """Returns the codec for tuples of str, int, float, UUID, aware datetime and Instant.

    The first `tag` components form the hash tag. The number is part of the stored keys: if you change it
    later, existing rows are no longer found.
    """
    if int64("tag", tag) < 0:
        raise ValueError(f"tag is a number of components, and cannot be {tag}")
    return _TupleCodec(tag)


@dataclass(frozen=True)
class _TupleCodec:
    tag: int

    def encode(self, value: tuple[Any, ...], /) -> bytes:
        if not isinstance(value, tuple):
            raise TypeError(f"expected a tuple, such as ({value!r},), not {type(value).__name__}")
        if not value:
            raise ValueError("a tuple key needs at least one component")
        parts = [_format(each) + ("#}" if i == self.tag else "#") for i, each in enumerate(value, 1)]
        return (("{" if self.tag else "") + "".join(parts)).encode()

    def decode(self, data: bytes, /) -> tuple[Any, ...]:
        try:
            parts = data.decode().replace("{", "").replace("}", "").split("#")[:-1]
            key = tuple(_parse(part) for part in parts)
            if self.encode(key) == data:
                return key
        except ValueError, OverflowError:
            pass
        raise ValueError(f"it is not a key of tuple_keys(tag={self.tag}); use the codec that wrote it")


def _format(component: object) -> str:
    if isinstance(component, str):
        return component.translate(_ESCAPES)
    if isinstance(component, int) and not isinstance(component, bool):
        return "%n" + _format_number(int64("a number in a key", component))
    if isinstance(component, float):
        bits = 0x7FF8 << 48 if math.isnan(component) else int.from_bytes(struct.pack(">d", component), "big")
        return f"%r{bits ^ (_ALL_BITS if bits & _SIGN else _SIGN):016x}"
    if isinstance(component, UUID):
        return f"%u{component}"
    if isinstance(component, Instant):
        return "%t" + _format_time(component.epoch_nanos)
    if isinstance(component, datetime):
        if component.utcoffset() is None:
            raise ValueError("a datetime in a key needs a time zone, such as datetime.UTC")
        return "%t" + _format_time((component - _EPOCH) // timedelta(microseconds=1) * 1000)
    raise TypeError(
        f"a key cannot contain a {type(component).__name__}; convert it to str, int, float, datetime or UUID"
    )


def _parse(text: str) -> object:
    marker, rest = text[:2], text[2:]
    if marker == "%n":
        return _parse_number(rest)
    if marker == "%r":
        bits = int(rest, 16)
        return struct.unpack(">d", (bits ^ (_SIGN if bits & _SIGN else _ALL_BITS)).to_bytes(8, "big"))[0]
    if marker == "%u":
        return UUID(rest)
    if marker == "%t":
        return _parse_time(rest)
    return _ESCAPE.sub(lambda escape: chr(int(escape[1], 16)), text)


def _format_number(number: int) -> str:
    return f"-~{number - INT_MIN:019d}" if number < 0 else f"{number:019d}"


def _parse_number(text: str) -> int:
    return int(text[2:]) + INT_MIN if text.startswith("-~") else int(text)


def iso_time(time: Instant) -> str:
    """Returns ISO 8601 text with nine decimals."""
    if not _YEAR_0 <= time.epoch_nanos // _BILLION < _YEAR_10000:
        raise ValueError("a time in a query must be within the years 0 to 9999")
    return _format_time(time.epoch_nanos)


def _format_time(epoch_nanos: int) -> str:
    second, nanos = divmod(epoch_nanos, _BILLION)
    if not _SECONDS_MIN <= second <= _SECONDS_MAX:
        raise ValueError("a time in a key must be within a billion years of the year 0")
    if not _YEAR_0 <= second < _YEAR_10000:
        return f"{'~' if second > 0 else ''}{_format_number(second)}.{nanos:09d}"
    # A datetime has no year 0, but the calendar repeats every 400 years.
    cycles = int(second < _YEAR_1)
    time = _EPOCH + timedelta(days=cycles * _DAYS_IN_400_YEARS, seconds=second)
    return f"{time.year - 400 * cycles:04d}{time.isoformat()[4:19]}.{nanos:09d}Z"


def _parse_time(text: str) -> datetime | Instant:
    whole, fraction = text.split(".")
    if fraction.endswith("Z"):
        cycles = int(whole.startswith("0000"))
        time = datetime.fromisoformat(("0400" + whole[4:] if cycles else whole) + "+00:00")
        days = (time.date() - date(1970, 1, 1)).days - cycles * _DAYS_IN_400_YEARS
        second = days * 86400 + time.hour * 3600 + time.minute * 60 + time.second
    else:
        second = _parse_number(whole.removeprefix("~"))
    nanos = int(fraction.removesuffix("Z"))
    if nanos % 1000 == 0 and _YEAR_1 <= second < _YEAR_10000:
        return _EPOCH + timedelta(seconds=second, microseconds=nanos // 1000)
    return Instant(second * _BILLION + nanos)
