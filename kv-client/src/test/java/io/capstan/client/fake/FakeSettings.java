package io.capstan.client.fake;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.v1.EffectiveSetting;
import io.capstan.v1.OverrideSettingRequest;
import io.capstan.v1.OverrideSettingResponse;
import java.util.ArrayList;
import java.util.List;

/** The settings of a fake node, whose overrides never expire. Thread-safe. */
final class FakeSettings {
  private final List<EffectiveSetting> configured;
  private final List<EffectiveSetting> effective;

  FakeSettings(List<EffectiveSetting> configured) {
    this.configured = configured;
    this.effective = new ArrayList<>(configured);
  }

  synchronized List<EffectiveSetting> list() {
    return List.copyOf(effective);
  }

  synchronized OverrideSettingResponse override(OverrideSettingRequest request) {
    EffectiveSetting setting =
        configured.stream()
            .filter(each -> each.getLive() && each.getName().equals(request.getName()))
            .findAny()
            .orElseThrow(() ->
                GrpcErrors.toStatus(
                    CapstanException.of(Failure.INVALID_ARGUMENT, "needs a restart").error()));
    var current = setting.toBuilder();
    if (request.hasValue()) {
      current
          .setValue(request.getValue())
          .setSource("override")
          .setConfiguredValue(setting.getValue())
          .setMillisLeft(request.getDurationMillis());
    }
    EffectiveSetting previous = effective.set(configured.indexOf(setting), current.build());
    return OverrideSettingResponse.newBuilder().setPrevious(previous).setCurrent(current).build();
  }
}
