# A nightly campaign of one hour, as an Indexed Job of sixteen pods; see README.md. A pod that is evicted is started again, and goes on
# with the results that are in the claim. To start one now: kubectl create job NAME --from cronjob/storm-campaign
apiVersion: batch/v1
kind: CronJob
metadata:
  name: storm-campaign
spec:
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      completionMode: Indexed
      completions: 16
      parallelism: 16
      activeDeadlineSeconds: 14400
      backoffLimitPerIndex: 3
      maxFailedIndexes: 16
      podFailurePolicy:
        rules:
          # Exit code 1 is a finding, and 2 and 4 would not change either: only what the environment did is tried again.
          - action: FailIndex
            onExitCodes:
              operator: In
              values: [1, 2, 4]
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: storm
              image: registry.example.com/stormglass/storm:latest
              workingDir: /stormglass
              command: ["/bin/sh", "-c"]
              # Indexes count from 0, shards from 1.
              args:
                - exec scenarios/campaigns/shard.sh "$JOB_NAME" "$((JOB_COMPLETION_INDEX + 1))/$SHARDS" "out/$JOB_NAME" --jobs 2
              env:
                - { name: SHARDS, value: "16" }
                - { name: CAMPAIGN_TIME, value: 15m }
                - name: JOB_NAME
                  valueFrom:
                    fieldRef: { fieldPath: "metadata.labels['batch.kubernetes.io/job-name']" }
              resources:
                requests: { cpu: "2", memory: 1Gi }
                limits: { memory: 2Gi }
              volumeMounts:
                - { name: out, mountPath: /stormglass/out }
          volumes:
            - name: out
              persistentVolumeClaim: { claimName: campaign }
