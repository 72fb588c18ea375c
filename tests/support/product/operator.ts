import { execFile } from 'node:child_process'
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import type { RecoveryStep } from '../../../lib/contract'
import type { EtcdBinaries } from '../etcd/etcdBinaries'
import type { EtcdMember } from '../etcd/etcdMember'
import type { EtcdCluster } from '../etcd/etcdServer'
import { until } from '../until'

const entry = path.resolve(import.meta.dirname, '../../../dist/etcdscope.js')

interface Options {
  readonly etcd: EtcdCluster
  readonly binaries: EtcdBinaries
  /** The variables of every shell, with which `etcdscope` finds its data. */
  readonly env: Readonly<Record<string, string>>
  /** Does the steps that concern etcd's clients. */
  readonly clients?: { stop(): Promise<void>; start(): Promise<void> }
  /** Waits until the recovered cluster is recorded. */
  readonly recorded: () => Promise<unknown>
}

/** Steps that ask for care, and for no action on a test machine. */
const cautions =
  /^(Do not |Keep |On each stopped member, check|Replace each member|The new cluster does not have|On every host, work as|Create etcd's users)/

/**
 * Follows a recovery plan as an operator would. Each member has a working directory of its own, which stands for its
 * host. Commands run unchanged in a shell. A step that it does not understand fails the test.
 */
export async function createOperator({ etcd, binaries, env, clients, recorded }: Options) {
  const bin = path.join(etcd.folder, 'bin')
  const hostOf = (member?: EtcdMember) => path.join(etcd.folder, `host-${member?.name ?? 'operator'}`)
  for (const folder of [bin, hostOf(), ...etcd.members.map(hostOf)]) await mkdir(folder, { recursive: true })
  await writeFile(path.join(bin, 'etcdscope'), `#!/bin/sh\nexec '${process.execPath}' '${entry}' "$@"\n`, {
    mode: 0o755,
  })
  const PATH = [bin, path.dirname(binaries.etcdctl), process.env.PATH].join(':')
  const shell = (command: string, member?: EtcdMember, more: Readonly<Record<string, string>> = {}) =>
    promisify(execFile)('sh', ['-c', command], {
      cwd: hostOf(member),
      env: { ...env, ...more, PATH, HOME: hostOf(member), ...(member && { DATA_DIR: member.dataDir }) },
    })

  async function follow(steps: readonly RecoveryStep[], given: { gone?: readonly string[]; backup?: string } = {}) {
    const hosts = etcd.members.filter(({ name }) => !given.gone?.includes(name))
    const named = (text: string) => hosts.filter(({ name }) => new RegExp(`\\b${name}\\b`).test(text))
    const more = given.backup === undefined ? {} : { BACKUP: given.backup }
    for (const { text, command } of steps) {
      if (/^Start etcd on/.test(text)) {
        const [who = '', settings = ''] = text.split(' in place of the usual ones: ')
        const members = named(who)
        for (const member of members) if (member.pid === null) member.spawn(settings.split(' ').filter(Boolean))
        if (/wait ten seconds/.test(text)) await Promise.all(members.map(hasReplayedItsLog))
      } else if (/^Stop etcd on every host/.test(text)) await Promise.all(hosts.map((member) => member.stop()))
      else if (/^Stop (every API server|the applications)/.test(text)) await clients?.stop()
      else if (/^Start or restart every/.test(text)) await clients?.start()
      else if (/^Copy the backup to every host/.test(text)) continue
      else if (/^Copy \S+ to the working directory/.test(text)) {
        const file = text.split(' ')[1] ?? ''
        const [from] = named(file.split('-')[0] ?? '')
        for (const to of hosts)
          if (to !== from) await copyFile(path.join(hostOf(from), file), path.join(hostOf(to), file))
      } else if (command === undefined) {
        if (!cautions.test(text)) throw new Error(`The operator does not understand this step: ${text}`)
      } else if (/really down/.test(text)) {
        const isHealthy = await shell(command).then(
          () => true,
          () => false,
        )
        if (isHealthy) throw new Error('The cluster is not down.')
      } else if (/^Check that/.test(text)) {
        const needed = Number(/at least (\d+)/.exec(text)?.[1] ?? command.split(',').length)
        await until(
          text,
          async () => {
            const { stdout, stderr } = await shell(command).catch((failure) => failure)
            return `${stdout}${stderr}`.split(' is healthy').length > needed
          },
          60_000,
        )
      } else {
        if (/^When etcdscope records/.test(text)) await recorded()
        const [, where] = /^On (every host|\S+),/.exec(text) ?? []
        const members = where === undefined ? [undefined] : where === 'every host' ? hosts : named(where)
        if (members.length === 0) throw new Error(`This step is for a host that is gone: ${text}`)
        for (const member of members) await shell(command, member, more)
      }
    }
  }
  return { shell, follow, read: (file: string) => readFile(path.join(hostOf(), file), 'utf8') }
}

/** A member campaigns only after it has applied its log, and at least one election timeout after its start. */
const hasReplayedItsLog = (member: EtcdMember) =>
  until(`${member.name} to campaign`, async () =>
    (await readFile(member.logFile)).subarray(member.logOffsets.at(-1)).includes('is starting a new election'),
  )
