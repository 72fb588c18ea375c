import { autoscalers } from './autoscalers'
import { builds } from './builds'
import { daemonSets } from './daemonSets'
import { deployments } from './deployments'
import { endpoints } from './endpoints'
import { jobs } from './jobs'
import { kubelet } from './kubelet'
import { nodes } from './nodes'
import { replicaSets } from './replicaSets'
import { scheduler } from './scheduler'
import { statefulSets } from './statefulSets'
import type { Controller } from './world'

/** The controllers run in the order in which a change propagates, from desired state to running pods. */
export const allControllers: readonly Controller[] = [
  deployments,
  statefulSets,
  daemonSets,
  jobs,
  builds,
  replicaSets,
  scheduler,
  kubelet,
  endpoints,
  autoscalers,
  nodes,
]
