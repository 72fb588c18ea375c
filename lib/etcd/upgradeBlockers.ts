import { compareVersions } from './serverVersion'

/** The requirements in etcd's upgrade guides, by the minor version that a cluster runs. */
const upgrades = [
  { from: '3.4.', to: '3.5', minimum: '3.4.0', removedFlags: null },
  { from: '3.5.', to: '3.6', minimum: '3.5.26', removedFlags: /^(enable-v2$|experimental-enable-v2v3$|proxy(-|$))/ },
  { from: '3.6.', to: '3.7', minimum: '3.6.11', removedFlags: /^experimental-/ },
]

interface Member {
  readonly name: string
  readonly version?: string
  readonly flags?: readonly string[] | undefined
  readonly problem?: string
}

/** Lists what blocks an upgrade to the minor version after the oldest member's, and what could not be checked. */
export function upgradeBlockers(members: readonly Member[]) {
  const [oldest] = members.flatMap(({ version }) => version ?? []).sort(compareVersions)
  const upgrade = upgrades.find(({ from }) => oldest?.startsWith(from))
  const blockers: string[] = []
  const unknown = ['Whether the cluster is healthy now. Run etcdctl endpoint health --cluster.']
  if (oldest && !upgrade) unknown.push(`The requirements for an upgrade from ${oldest}.`)
  if (upgrade?.to === '3.6') unknown.push('Whether the v2 store has data. Run etcdutl check v2store.')
  for (const { name, version, flags, problem } of members) {
    if (problem) blockers.push(`${name} ${problem}. An upgrade needs a healthy cluster.`)
    if (version === undefined) unknown.push(`The version of ${name}.`)
    if (upgrade === undefined || !version?.startsWith(upgrade.from)) continue
    const { to, minimum, removedFlags } = upgrade
    if (compareVersions(version, minimum) < 0)
      blockers.push(`${name} runs ${version}. Update it to ${minimum} or later first.`)
    if (!flags || !removedFlags) unknown.push(`Whether ${to} accepts the flags of ${name}.`)
    for (const flag of flags ?? [])
      if (removedFlags?.test(flag)) blockers.push(`${name} sets --${flag}, which ${to} has removed.`)
  }
  return { to: upgrade?.to ?? 'the next minor version', blockers, unknown }
}
