apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weir
spec:
  serviceName: weir-nodes
  # One for each node of WEIR_CLUSTER_NODE in weir.env.
  replicas: 3
  # No node is ready before all have met, so they must not wait for each other.
  podManagementPolicy: Parallel
  # A restarted node catches up before the next one stops. With Parallel, Kubernetes before 1.37
  # can ignore this: see docs/operating/upgrade/containers.md#kubernetes.
  minReadySeconds: 30
  selector:
    matchLabels:
      app.kubernetes.io/name: weir
  template:
    metadata:
      labels:
        app.kubernetes.io/name: weir
    spec:
      automountServiceAccountToken: false
      # The variables of the Services would start with WEIR_, like options.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: weir
      containers:
        - name: weir
          image: weir
          imagePullPolicy: IfNotPresent
          envFrom:
            - configMapRef:
                name: weir
          env:
            - name: WEIR_NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: WEIR_CLUSTER_SECRET_FILE
              value: /etc/weir/secrets/cluster-secret
            - name: WEIR_ACCOUNTS_KEY_FILE
              value: /etc/weir/secrets/accounts-key
            - name: WEIR_TLS_CA
              value: /etc/weir/secrets/ca.pem
            - name: WEIR_TLS_CERT
              value: /etc/weir/secrets/$(WEIR_NODE_NAME).pem
            - name: WEIR_TLS_KEY
              value: /etc/weir/secrets/$(WEIR_NODE_NAME).key
          ports:
            - { name: http, containerPort: 8080 }
            - { name: rtmp, containerPort: 1935 }
            - { name: peer, containerPort: 7101 }
            - { name: broker, containerPort: 7201 }
            - { name: internal, containerPort: 7301 }
          # /healthz fails while a node waits for the others or catches up, and a restart would not
          # help. /metrics answers whenever the node's event loop runs.
          startupProbe:
            httpGet: { path: /metrics, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /metrics, port: http }
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          # As /readyz, but a pod stays ready while most others are down: it serves recordings.
          readinessProbe:
            httpGet: { path: /readyz/viewers, port: http }
            periodSeconds: 1
            timeoutSeconds: 3
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /var/lib/weir }
            - { name: secrets, mountPath: /etc/weir/secrets, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: secrets
          secret:
            secretName: weir
            defaultMode: 288 # octal 440: readable by fsGroup
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 50Gi
