/** A web shop in which each kind of data has the consistency level that suits it. */
@NullMarked
package shop;

import org.jspecify.annotations.NullMarked;
