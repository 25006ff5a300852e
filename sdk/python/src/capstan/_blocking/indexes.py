"""Secondary indexes and their queries."""

from collections.abc import Iterator

from .. import _indexes, _queries
from .._io import run
from .._queries import IndexValue
from .._values import Duration, IndexStatus, Level, Page, Row, field_bytes


class Query[K, V]:
    """The rows that match, in the order of an index. Each iteration runs the query, and fetches pages as needed."""

    def __init__(self, core: _queries.Query[K, V]) -> None:
        self._core = core

    def __iter__(self) -> Iterator[Row[K, V]]:
        core = self._core
        pages = core._pages(core._limit)
        while (rows := run(core._next(pages))) is not None:
            yield from map(core._format.row, rows)

    def keys(self) -> Iterator[K]:
        """Yields the keys of the rows, without transferring their values."""
        core = self._core
        pages = core._pages(core._limit, keys_only=True)
        while (rows := run(core._next(pages))) is not None:
            yield from (core._format.key(field_bytes(row, "key") or b"") for row in rows)

    def page(self, size: int, cursor: str | None = None) -> Page[K, V]:
        """Returns up to `size` rows, from the start or after the cursor of an earlier page of the same query."""
        return run(self._core.page(size, cursor))


class Index[K, V]:
    """A secondary index, which finds rows by fields of their JSON values. Thread-safe."""

    def __init__(self, core: _indexes.Index[K, V]) -> None:
        self._core = core

    def query(
        self,
        *equal: IndexValue,
        start: IndexValue | None = None,
        end: IndexValue | None = None,
        starts_with: str | None = None,
        tag: K | None = None,
        limit: int | None = None,
        reverse: bool = False,
        level: Level | None = None,
        snapshot: Duration | None = None,
    ) -> Query[K, V]:
        """Returns the query for the rows whose first fields have the values `equal`. Sends nothing.

        `start` (inclusive) and `end` (exclusive), or `starts_with`, restrict the next field. `tag` restricts
        the rows to one hash tag, such as `("ann",)` with `tuple_keys(tag=1)`. The other arguments are a scan's.

        Reading the query raises RefusedError with the code INDEX_BUILDING until the index is ready, and
        RuntimeError in the body of a transaction.
        """
        return Query(
            self._core.query(
                *equal,
                start=start,
                end=end,
                starts_with=starts_with,
                tag=tag,
                limit=limit,
                reverse=reverse,
                level=level,
                snapshot=snapshot,
            )
        )

    def status(self) -> IndexStatus:
        """Returns the index's fields, progress and counts, or raises RefusedError with the code INDEX_UNKNOWN."""
        return run(self._core.status())

    def drop(self) -> bool:
        """Deletes the index, but no rows. Returns false if it did not exist. Needs the admin role."""
        return run(self._core.drop())
