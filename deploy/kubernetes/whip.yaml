# A patch that switches WHIP and stages on. Their packets must reach one certain pod, which a Service
# can't do. So each pod needs a machine of its own, with an address that encoders reach.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weir
spec:
  template:
    spec:
      containers:
        - name: weir
          env:
            - name: HOST_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - name: WEIR_LISTEN_WHIP
              value: "*:1945"
            - name: WEIR_WHIP_PUBLIC
              value: $(HOST_IP):1945
          ports:
            - { name: whip, containerPort: 1945, hostPort: 1945, protocol: UDP }
            - { name: whip-tcp, containerPort: 1945, hostPort: 1945, protocol: TCP }
