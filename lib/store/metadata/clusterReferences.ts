import { z } from 'zod'
import type { Grant } from '@/lib/contract'
import type { Models } from './client'

/** Grants, rules, silences and channels refer to a cluster by its name. */

const names = z.array(z.string())
const matchers = z.array(z.looseObject({ name: z.string(), op: z.string().default('='), value: z.string() }))
const ruleDocument = z.looseObject({ clusters: names.default([]) })
const channelDocument = z.looseObject({ matchers: matchers.default([]) })

const limited = { where: { clusters: { not: null } }, select: { id: true, name: true, clusters: true } } as const
const namesIn = (clusters: string | null) => names.parse(JSON.parse(clusters ?? '[]'))
const groupLabel = (index: number) => `access.groups[${index}] in the configuration file`

/** The users, tokens and groups whose clusters include `name` but not `except`. */
export async function grantsNaming(
  db: Models,
  groups: readonly Grant[],
  name: string,
  except: string | null,
): Promise<string[]> {
  const stored = (kind: string) => (row: { name: string; clusters: string | null }) => ({
    label: `${kind} ${JSON.stringify(row.name)}`,
    clusters: namesIn(row.clusters),
  })
  return [
    ...(await db.user.findMany(limited)).map(stored('user')),
    ...(await db.apiToken.findMany(limited)).map(stored('token')),
    ...groups.map(({ clusters }, index) => ({ label: groupLabel(index), clusters: clusters ?? [] })),
  ]
    .filter(({ clusters }) => clusters.includes(name) && (except === null || !clusters.includes(except)))
    .map(({ label }) => label)
}

/** Renames exact references to the cluster in the database. Returns a note for each reference it cannot change. */
export async function renameReferences(
  db: Models,
  groups: readonly Grant[],
  from: string,
  to: string,
  nowMs: number,
): Promise<string[]> {
  const notes: string[] = []
  const renamed = (list: readonly string[]) =>
    list.includes(from) ? [...new Set(list.map((name) => (name === from ? to : name)))] : null

  function renamedMatchers(label: string, list: z.infer<typeof matchers>) {
    const ofCluster = list.filter(({ name }) => name === 'cluster')
    if (ofCluster.some(({ op }) => op.endsWith('~')))
      notes.push(`Check the ${label}. It matches clusters with a regular expression, which was not changed.`)
    const exact = ofCluster.filter(({ op, value }) => !op.endsWith('~') && value === from)
    return exact.length === 0 ? null : list.map((one) => (exact.includes(one) ? { ...one, value: to } : one))
  }

  for (const { id, clusters } of await db.user.findMany(limited)) {
    const list = renamed(namesIn(clusters))
    if (list !== null) await db.user.update({ where: { id }, data: { clusters: JSON.stringify(list) } })
  }
  for (const { id, clusters } of await db.apiToken.findMany(limited)) {
    const list = renamed(namesIn(clusters))
    if (list !== null) await db.apiToken.update({ where: { id }, data: { clusters: JSON.stringify(list) } })
  }
  for (const [index, { clusters }] of groups.entries()) {
    if (clusters?.includes(from) && !clusters.includes(to))
      notes.push(
        `Change "${from}" to "${to}" in ${groupLabel(index)}, and restart. Until then, users who sign in through that entry cannot see this cluster.`,
      )
  }
  for (const { id, name, source, document } of await db.alertRule.findMany()) {
    const rule = ruleDocument.parse(JSON.parse(document))
    const clusters = renamed(rule.clusters)
    if (clusters === null) continue
    if (source === 'settings')
      notes.push(`Change "${from}" to "${to}" in the rule "${name}" in the configuration file.`)
    else await db.alertRule.update({ where: { id }, data: { document: JSON.stringify({ ...rule, clusters }) } })
  }
  for (const silence of await db.silence.findMany({ where: { endsMs: { gt: Math.round(nowMs) } } })) {
    const list = renamedMatchers(
      `silence ${JSON.stringify(silence.reason)}`,
      matchers.parse(JSON.parse(silence.matchers)),
    )
    if (list !== null) await db.silence.update({ where: { id: silence.id }, data: { matchers: JSON.stringify(list) } })
  }
  for (const { id, name, document } of await db.channel.findMany()) {
    const channel = channelDocument.parse(JSON.parse(document))
    const list = renamedMatchers(`channel ${JSON.stringify(name)}`, channel.matchers)
    if (list !== null)
      await db.channel.update({ where: { id }, data: { document: JSON.stringify({ ...channel, matchers: list }) } })
  }
  return notes
}
