package io.capstan.jepsen.lab;

/** A lab that reports to {@link LabContext#liveness}, and so accepts {@code --require-liveness}. */
public interface LivenessLab extends Lab {}
