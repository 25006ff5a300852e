/** Tests of CRDTs. */
@org.jspecify.annotations.NullMarked
package io.capstan.client.merge;
