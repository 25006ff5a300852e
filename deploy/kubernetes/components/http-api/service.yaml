# Unlike the headless Service, this one sends requests only to ready nodes.
apiVersion: v1
kind: Service
metadata:
  name: capstan-http
  labels:
    app.kubernetes.io/name: capstan
spec:
  selector:
    app.kubernetes.io/name: capstan
  ports:
    - { name: api, port: 7600, targetPort: admin }
