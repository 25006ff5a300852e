/**
 * Sequential specifications of the tested data types. A {@code Spec} interprets operations and
 * creates a {@code Model}, which is a pure step function. The spec receives all steps on a key in
 * advance, so its model can merge states that no later read distinguishes and reject steps that
 * make a pending read impossible. Such a model accepts the same histories as the naive one, with
 * far fewer states.
 */
@NullMarked
package io.capstan.jepsen.checker.model;

import org.jspecify.annotations.NullMarked;
