import { z } from 'zod'
import { withoutUserInfo } from '../../core/text/withoutUserInfo'
import { memberIdOf } from '../../members/identity'
import { badFile } from '../badFile'
import { failedHealthCheck, type MemberFacts } from './memberFacts'

/** Reads etcdctl's member list, alarm list, endpoint status and endpoint health, and the same JSON from etcd's gateway. */

/** Returns null if the text is something else. It may include what etcdctl wrote to standard error. */
export function etcdctlFacts(text: string): MemberFacts[] | null {
  const output = withoutUserInfo(text)
    .replace(/\r\n?/g, '\n')
    .replace(/^(\{"level"|```).*/gm, '')
  if (/^"(ClusterID|Endpoint)" : /m.test(output)) throw badFile('It is in the fields format. Save it with -w json.')
  const json = /^\s*[[{][\s{]*("|\}\s*$)[\s\S]*/m
    .exec(output)?.[0]
    .replace(/^(Error:|Failed to|command terminated).*/gm, '')
  const alarms = [...output.matchAll(/memberID:(\d+)[^:]{1,500}?alarm:([A-Z]+)|^alarm:([A-Z]+)/g)].map(
    ([, id, alarm, ofCluster]) => alarmFacts(decimalId(id), alarm ?? ofCluster),
  )
  const rows = output.split('\n').flatMap((line) => rowFacts(line.trim()) ?? [])
  if (json !== undefined && /"(header|members|alarms|dbSize|health)"|^\s*\{\}\s*$/.test(json))
    return [...jsonFacts(json), ...rows, ...alarms]
  return rows.length > 0 || /^\s*(memberID:\d+ +)?alarm:[A-Z]/m.test(output) ? [...rows, ...alarms] : null
}

type Id = Pick<MemberFacts, 'ids' | 'roundedId'>
const hexId = (text?: string): Id => ({ ids: [memberIdOf(text) ?? []].flat() })
const decimalId = (text?: string): Id => hexId(memberIdOf(text, 'decimal'))

// An alarm outlasts the removal of its member, and an endpoint can be a load balancer.
const alarmFacts = (id: Id, alarm = ''): MemberFacts => ({
  ...id,
  ...(id.ids.length === 0 && id.roundedId === undefined && { name: 'The cluster' }),
  isHearsay: true,
  problem: `has the ${alarm} alarm`,
})
const endpointFacts = (url: string, problem?: string): MemberFacts => ({
  ids: [],
  clientUrls: [url],
  isHearsay: true,
  problem,
})
const listedFacts = (facts: MemberFacts): MemberFacts =>
  facts.name
    ? { ...facts, isListed: true }
    : { ...facts, isListed: true, name: undefined, problem: 'was added but has not started' }

/** The columns differ between versions, and the plain format has no headings, so cells are recognized by their form. */
function rowFacts(line: string): MemberFacts | undefined {
  const [, checked, verdict] = /^(\S+) is (healthy|unhealthy): (?:successfully|failed to)/.exec(line) ?? []
  if (checked) return endpointFacts(checked, verdict === 'healthy' ? undefined : failedHealthCheck)
  const silent = /^Failed to get the status of endpoint (\S+)/.exec(line)?.[1]
  if (silent) return endpointFacts(silent, 'did not report its status')
  const cells = (/^[|│]/.test(line) ? line.slice(1).split(/[|│]/) : line.split(/,\s/)).map((cell) => cell.trim())
  const [first = '', second = '', third = '', peers = '', clients = ''] = cells
  const flags = cells.filter((cell) => /^(true|false)$/.test(cell)).map((cell) => cell === 'true')
  if (memberIdOf(first) && /^(un)?started$/.test(second)) {
    const [peerUrls, clientUrls] = [peers, clients].map((urls) => urls.split(',').filter(Boolean))
    return listedFacts({ ...hexId(first), name: third, peerUrls, clientUrls, isLearner: flags[0] })
  }
  if (memberIdOf(second) && /^\d\.\d+\.\d+\S*$/.test(third) && flags.length > 0) {
    const [dbSizeBytes, , quotaBytes] = cells.flatMap((cell) => {
      const [, amount, unit = ''] = /^([\d.]+) ([kMGT]?)B$/.exec(cell) ?? []
      return amount ? Math.round(Number(amount) * 1000 ** ['', 'k', 'M', 'G', 'T'].indexOf(unit)) : []
    })
    const rounded = { dbSizeBytes, quotaBytes: quotaBytes || undefined }
    return { ...hexId(second), clientUrls: [first], version: third, isLearner: flags[1], rounded }
  }
  if (/^\S+:\d+$/.test(first) && /^(true|false)$/.test(second) && /^([\d.]+\S{0,2}s)?$/.test(third))
    return endpointFacts(first, flags[0] ? undefined : failedHealthCheck)
  return undefined
}

function jsonFacts(text: string): MemberFacts[] {
  // The gateway quotes all 64-bit numbers, in decimal. With --hex, etcdctl quotes only the IDs.
  const isHex = !/"(raft_term|revision)"\s*:\s*"|"(ID|\w+_id|memberID)"\s*:\s*"[1-9]\d{16}/.test(text)
  const id = z.string().transform((value): Id => {
    if (!value.startsWith('#')) return isHex ? hexId(value) : decimalId(value)
    const number = Number(value.slice(1))
    const isRounded = !Number.isSafeInteger(number) && (value === `#${number}` || /[.e]/.test(value))
    return isRounded ? { ids: [], roundedId: number } : decimalId(value.slice(1))
  })
  const [urls, size, isLearner] = [z.array(z.string()).nullish(), z.coerce.number(), z.boolean().optional()]
  const status = z
    .object({
      header: z.object({ member_id: id }),
      version: z.string(),
      dbSize: size,
      dbSizeQuota: size.optional(),
      isLearner,
    })
    .transform(({ header, dbSize, dbSizeQuota, ...rest }) => ({
      ...header.member_id,
      ...rest,
      dbSizeBytes: dbSize,
      quotaBytes: dbSizeQuota || undefined,
    }))
  const member = z
    .object({ ID: id, name: z.string().optional(), peerURLs: urls, clientURLs: urls, clientURLS: urls, isLearner })
    .transform(({ ID, name, peerURLs, clientURLs, clientURLS, isLearner }) =>
      listedFacts({
        ...ID,
        name,
        peerUrls: peerURLs ?? [],
        clientUrls: clientURLs ?? clientURLS ?? [],
        // With --hex, etcdctl 3.5 spells `clientURLS` differently and omits `isLearner` even for a learner.
        isLearner: isLearner ?? (clientURLS === undefined ? false : undefined),
      }),
    )
  const alarm = z
    .object({ memberID: id.default({ ids: [] }), alarm: z.literal([1, 2, 'NOSPACE', 'CORRUPT']) })
    .transform(({ memberID, alarm }) => alarmFacts(memberID, alarm === 1 ? 'NOSPACE' : alarm === 2 ? 'CORRUPT' : alarm))
  const output = z.union([
    z.array(
      z
        .object({ Endpoint: z.string(), Status: status })
        .transform((one) => ({ ...one.Status, clientUrls: [one.Endpoint] })),
    ),
    z.array(
      z
        .object({ endpoint: z.string(), health: z.boolean() })
        .transform(({ endpoint, health }) => endpointFacts(endpoint, health ? undefined : failedHealthCheck)),
    ),
    status.transform((one) => [one]),
    z.object({ members: z.array(member) }).transform(({ members }) => members),
    z
      .strictObject({ header: z.unknown().optional(), alarms: z.array(alarm).default([]) })
      .transform(({ alarms }) => alarms),
  ])
  try {
    // JSON.parse would round the 64-bit IDs.
    return output.parse(JSON.parse(text.replace(/("(?:ID|member_id|memberID)"\s*:)\s*(\d[\d.e+]*)/g, '$1"#$2"')))
  } catch {
    throw badFile("It is not complete JSON from etcdctl's member list, alarm list, endpoint status or endpoint health.")
  }
}
