# judge-relay on Kubernetes: two pods that share the work through PostgreSQL and Redis, which this file does not bring.
# Change the three marked places (image, addresses, secrets), then: kubectl apply -f deploy/kubernetes.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: judge-relay
  labels: { app.kubernetes.io/name: judge-relay }
data:
  JUDGE_RELAY_LISTEN: "0.0.0.0:8080"
  # Change both: here everything lives in the namespace "judge". The judger or heng-controller, with its prefix, as the pods see it.
  HENG_BASE_URL: "http://heng-controller.judge.svc.cluster.local:8080/c/v1"
  # The Service below as the controller sees it. It refuses names without a dot, so the whole name is needed.
  BASE_URL: "http://judge-relay.judge.svc.cluster.local:8080"
---
# Change all values, or better: let your secret store make this object. Callback keys must be the same in all pods.
apiVersion: v1
kind: Secret
metadata:
  name: judge-relay
  labels: { app.kubernetes.io/name: judge-relay }
type: Opaque
stringData:
  DATABASE_URL: "postgres://judge_relay:CHANGE-ME@postgres:5432/judge_relay"
  REDIS_URL: "redis://:CHANGE-ME@redis:6379/0"
  HENG_AK: "CHANGE-ME"
  HENG_SK: "CHANGE-ME"
  # Optional, for heng-controller: a second key, of role observer.
  HENG_OBSERVER_AK: ""
  HENG_OBSERVER_SK: ""
  JUDGE_RELAY_CALLBACK_KEYS: "CHANGE-ME"
  JUDGE_RELAY_ADMIN_TOKEN: "CHANGE-ME"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: judge-relay
  labels: { app.kubernetes.io/name: judge-relay }
spec:
  replicas: 2
  strategy:
    type: RollingUpdate
    # Callbacks can arrive at any time: a new pod must be ready before an old one goes.
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels: { app.kubernetes.io/name: judge-relay }
  template:
    metadata:
      labels: { app.kubernetes.io/name: judge-relay }
    spec:
      # preStop's wait and then the drain: intake stops, leases and entries are handed back, callbacks end last.
      terminationGracePeriodSeconds: 40
      # The service never talks to Kubernetes.
      automountServiceAccountToken: false
      # One node's failure should not take both pods.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: judge-relay }
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        # The schema is ready before a pod of the new version serves. Several pods may do this at once: each migration
        # runs in one of them. Old pods go on meanwhile, as migrations only add; what they replace goes a version later.
        - name: migrate
          image: judge-relay:0.1.0 # Change: your registry. The same as below.
          args: ["migrate", "--wait", "86400"] # Waits for PostgreSQL instead of crash-looping.
          envFrom: &environment
            - configMapRef: { name: judge-relay }
            - secretRef: { name: judge-relay }
          securityContext: &locked_down
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: ["ALL"] }
          resources: &resources
            # The work is waiting for the network; a processor limit would only add latency when a contest begins.
            requests: { cpu: 250m, memory: 128Mi }
            limits: { memory: 512Mi }
      containers:
        - name: judge-relay
          image: judge-relay:0.1.0 # Change: your registry.
          args: ["serve"]
          envFrom: *environment
          securityContext: *locked_down
          resources: *resources
          volumeMounts:
            - { name: uploads, mountPath: /tmp }
          ports:
            - { name: http, containerPort: 8080 }
          lifecycle:
            # The Service briefly keeps sending requests to a terminating pod; SIGTERM comes after this.
            preStop:
              exec: { command: ["sleep", "5"] }
          # Not /readyz: a restart does not help a process that waits for PostgreSQL.
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 30
          # Not ready before it has reached a writable, migrated database, while draining, or when an actor is stuck.
          # A later outage does not count: all pods would leave the Service at once and callbacks would find nobody.
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 3
            timeoutSeconds: 2
            failureThreshold: 2
          # Only for a process that answers nothing any more. It restarts its own actors and ends by itself, with a
          # code, when that does not help.
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
      volumes:
        # Temporary files of uploaded problems. Not in memory, where they would count against the limit.
        - { name: uploads, emptyDir: {} }
---
apiVersion: v1
kind: Service
metadata:
  name: judge-relay
  labels: { app.kubernetes.io/name: judge-relay }
spec:
  selector: { app.kubernetes.io/name: judge-relay }
  ports:
    - { name: http, port: 8080, targetPort: http }
---
# Draining a node waits until the other pod is ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: judge-relay
  labels: { app.kubernetes.io/name: judge-relay }
spec:
  minAvailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: judge-relay }
