#!/bin/bash
# A campaign of one hour, as an array job of sixteen tasks; see README.md. Start it with: sbatch scenarios/campaigns/slurm.sbatch
#SBATCH --job-name=storm-campaign
#SBATCH --array=1-16
#SBATCH --cpus-per-task=2
#SBATCH --mem=2G
#SBATCH --time=02:00:00
#SBATCH --requeue
set -euo pipefail

name=$SLURM_ARRAY_JOB_ID
exec scenarios/campaigns/shard.sh "$name" "$SLURM_ARRAY_TASK_ID/$SLURM_ARRAY_TASK_COUNT" "out/$name" --jobs "$SLURM_CPUS_PER_TASK"
