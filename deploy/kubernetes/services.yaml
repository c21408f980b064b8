# The names of the nodes, such as weir-0.weir-nodes.
apiVersion: v1
kind: Service
metadata:
  name: weir-nodes
spec:
  clusterIP: None
  # Nodes become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: weir
  ports:
    - { name: peer, port: 7101 }
    - { name: broker, port: 7201 }
    - { name: internal, port: 7301 }
    - { name: http, port: 8080 }
---
# For viewers, behind an Ingress or a Gateway that ends HTTPS.
apiVersion: v1
kind: Service
metadata:
  name: weir
spec:
  selector:
    app.kubernetes.io/name: weir
  ports:
    - { name: http, port: 80, targetPort: http }
---
# The Ingress's fallback for when no pod is ready. Running ones still serve recordings.
apiVersion: v1
kind: Service
metadata:
  name: weir-all
spec:
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: weir
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: v1
kind: Service
metadata:
  name: weir-encoders
spec:
  type: LoadBalancer
  # Keeps the encoders' addresses, which the limits per address count.
  externalTrafficPolicy: Local
  selector:
    app.kubernetes.io/name: weir
  ports:
    - { name: rtmp, port: 1935, targetPort: rtmp }
