import { z } from 'zod'
import { clusterDefaults } from '../../config/clusters/clusterDefaults'
import type { ClusterRow } from '../../store/store'
import type { Scope } from './scope'

const recorded = z.object({ kubernetesPrefixes: z.array(z.string()) })

/** A cluster that is not configured here keeps the prefixes with which it was last recorded. */
export const kubernetesPrefixesOf = (scope: Scope, cluster: ClusterRow): readonly string[] =>
  scope.redacted?.[cluster.name]?.kubernetesPrefixes ??
  recorded.safeParse(cluster.snapshot?.document).data?.kubernetesPrefixes ??
  clusterDefaults.kubernetesPrefixes
