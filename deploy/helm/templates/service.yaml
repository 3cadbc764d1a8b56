# Gives each node a name that stays the same when its pod gets a new address.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{ include "warder.labels" . }}
spec:
  clusterIP: None
  # A node becomes ready only after it has reached the others.
  publishNotReadyAddresses: true
  selector: {{ include "warder.labels" . }}
  ports:
    - {name: api, port: 8443}
    - {name: cluster, port: 8444}
    - {name: metrics, port: 8445}
