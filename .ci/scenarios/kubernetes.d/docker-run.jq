# Translates the Pod template of the workload of kind $kind into arguments of `docker run`, one per
# line. Volumes and Secrets are directories under $state; $secret and $config have the values
# of the Secret and the ConfigMap that variables refer to.
def expand($vars): gsub("\\$\\((?<name>\\w+)\\)"; $vars[.name] // error("undefined: \(.name)"));

def value($vars):
  if .value then .value | expand($vars)
  elif .valueFrom.secretKeyRef then $secret[.valueFrom.secretKeyRef.key]
  elif .valueFrom.configMapKeyRef then $config[.valueFrom.configMapKeyRef.key]
  else {"metadata.name": $pod, "metadata.namespace": $namespace}[.valueFrom.fieldRef.fieldPath]
  end;

def mount($volumes):
  .name as $name
  | ($volumes | map(select(.name == $name))[0]) as $volume
  | if $volume.emptyDir then "--tmpfs=\(.mountPath):exec,mode=1777"
    elif $volume.secret then "--volume=\($state)/\($volume.secret.secretName):\(.mountPath):ro"
    else "--volume=\($state)/\($name)-\($pod):\(.mountPath)"
    end;

.[] | select(.kind == $kind) | .spec
| ((.jobTemplate.spec // .).template.spec as $spec
   | $spec.containers[0]
   | (reduce .env[] as $var (if .envFrom then $secret else {} end;
        . as $vars | .[$var.name] = ($var | value($vars)))) as $vars
   | ($vars | .KV_JAVA_OPTS += " -XX:TieredStopAtLevel=1" | to_entries[]
      | select(.value) | "--env=\(.key)=\(.value)"),
     ($spec.securityContext | "--user=\(.runAsUser):\(.runAsGroup)"),
     "--stop-timeout=\($spec.terminationGracePeriodSeconds // 30)",
     "--memory=\(.resources.limits.memory)B",
     (.securityContext
      | "--read-only=\(.readOnlyRootFilesystem)", "--cap-drop=\(.capabilities.drop[])",
        "--security-opt=no-new-privileges=\(.allowPrivilegeEscalation | not)"),
     (.volumeMounts[] | mount($spec.volumes)),
     (.command[0] // empty | "--entrypoint=\(.)"),
     $image,
     (.args[]? | expand($vars)))
