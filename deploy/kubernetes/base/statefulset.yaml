apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcdscope
spec:
  # Run one replica with SQLite. Each additional replica would get its own volume and database.
  replicas: 1
  serviceName: etcdscope
  template:
    spec:
      serviceAccountName: etcdscope
      # The variables for a Service named etcdscope would begin with ETCDSCOPE_, like the settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        # Makes the volume writable for the user that the image runs as.
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: etcdscope
          image: etcdscope
          envFrom:
            - configMapRef:
                name: etcdscope
          ports:
            - name: http
              containerPort: 4380
          startupProbe:
            httpGet:
              path: /livez
              port: http
            # The first start after an upgrade can take a while to migrate a large database.
            periodSeconds: 5
            failureThreshold: 4320
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 512Mi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        # SQLite needs a disk, not a network file system.
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
