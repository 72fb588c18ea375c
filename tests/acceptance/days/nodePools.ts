/** Each story that changes or fills a Node has its own pool. Only the general Nodes have more than two CPUs. */
export const pools = {
  general: 'general',
  full: 'eu-central-1a-compute-optimized',
  failing: 'eu-central-1b-network-optimized',
  blocked: 'eu-central-1c-storage-optimized',
  slowed: 'eu-central-1a-spot-instances',
  single: 'eu-central-1b-burstable-instances',
}

export const nodes = [
  ...Object.values(pools).map((pool) => `${pool}-1`),
  ...[pools.general, pools.slowed, pools.single].map((pool) => `${pool}-2`),
]
