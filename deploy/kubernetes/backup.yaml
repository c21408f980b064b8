# A continuous backup into a bucket. kustomization.yaml says how to enable it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: weir-backup
spec:
  replicas: 1
  # A target has one writer at a time.
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: weir-backup
  template:
    metadata:
      labels:
        app.kubernetes.io/name: weir-backup
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: backup
          image: weir
          imagePullPolicy: IfNotPresent
          args: [backup, run, $(BACKUP_TARGET), --media, --public-key, /etc/weir/backup/backup.pub]
          envFrom:
            - configMapRef:
                name: weir
            - secretRef:
                name: weir-backup
          # The options of the first node, without a file.
          env:
            - name: BACKUP_TARGET
              valueFrom:
                secretKeyRef: { name: weir-backup, key: BACKUP_TARGET }
            - { name: WEIR_CONFIG, value: "" }
            - { name: WEIR_NODE_NAME, value: weir-0 }
            - { name: WEIR_NODE_DATA, value: /var/lib/weir/data }
            - { name: WEIR_CLUSTER_SECRET_FILE, value: /etc/weir/secrets/cluster-secret }
            - { name: WEIR_ACCOUNTS_KEY_FILE, value: /etc/weir/secrets/accounts-key }
            - { name: WEIR_TLS_CA, value: /etc/weir/secrets/ca.pem }
            - { name: WEIR_TLS_CERT, value: /etc/weir/secrets/weir-0.pem }
            - { name: WEIR_TLS_KEY, value: /etc/weir/secrets/weir-0.key }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: secrets, mountPath: /etc/weir/secrets, readOnly: true }
            - { name: key, mountPath: /etc/weir/backup, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: secrets
          secret:
            secretName: weir
            defaultMode: 288 # octal 440: readable by fsGroup
        - name: key
          secret:
            secretName: weir-backup-key
        - name: tmp
          emptyDir: {}
