import { mkdtempSync } from 'node:fs'
import path from 'node:path'
import { onTestFinished } from 'vitest'
import type { RecoveryPlan } from '@/lib/contract'
import { createCollectorHarness } from '../../support/collector/collectorHarness'
import { etcdBinary } from '../../support/etcd/etcdBinaries'
import { EtcdMember } from '../../support/etcd/etcdMember'
import { type StartEtcdOptions, serverTlsArgs, startEtcd } from '../../support/etcd/etcdServer'
import { clientTls } from '../../support/etcd/etcdSettings'
import { freePorts } from '../../support/network/freePorts'
import { createOperator } from '../../support/product/operator'
import { runCli } from '../../support/product/runCli'
import { until, untilValue } from '../../support/until'

/** A recorded cluster for the tests of `recover`. It has mutual TLS, a password, and names that need quoting. */

const names = ["m1 o'clock", 'm2$(false)', 'm3;é"', 'm4 & *', 'm5|>x']
const auth = { user: 'root', password: `pass "word" $1` }

export const patienceMs = 45_000

export async function startRecorded(options: Partial<StartEtcdOptions> = {}, withLogs = false) {
  const etcd = await startEtcd({ version: '3.5', members: 3, failover: true, names, tls: 'mutual', auth, ...options })
  const collector = await createCollectorHarness(etcd)
  onTestFinished(async () => {
    await collector.dispose()
    await etcd.stop()
  })
  const settings = { tls: clientTls(etcd), auth, hashIntervalMs: 12_000 }
  const logs = etcd.members.map(({ name, logFile }) => ({ member: name, file: logFile }))
  await collector.start({ ...settings, ...(withLogs && { logs }) })
  const binaries = await etcdBinary(options.version ?? '3.5')
  const { caFile, clientCertFile, clientKeyFile } = etcd.certificates
  const env = { DATABASE_URL: collector.databaseUrl }
  const credentials = {
    ETCDCTL_CACERT: caFile,
    ETCDCTL_CERT: clientCertFile,
    ETCDCTL_KEY: clientKeyFile,
    ETCDCTL_USER: `${auth.user}:${auth.password}`,
  }
  const cli = (...args: string[]) => runCli(args, { env })
  const json = async (...args: string[]) => JSON.parse((await cli(...args, '--json')).out || 'null')
  const running = () => etcd.members.filter(({ pid }) => pid !== null)
  const etcdctl = (...args: string[]) =>
    etcd.etcdctl(`--endpoints=${running().map(({ endpoint }) => endpoint)}`, ...args)
  const revision = async () => JSON.parse(await etcdctl('get', 'none', '-w', 'json')).header.revision as number
  const planWhen = (what: string, test: (plan: RecoveryPlan) => boolean, ...flags: string[]) =>
    untilValue<RecoveryPlan>(
      what,
      () => json('recover', ...flags),
      (plan) => plan !== null && test(plan),
      patienceMs,
    )
  /** Waits until the history has every write, and every running member has reported the newest revision. */
  async function settle() {
    const head = await until('a leader', () => revision().catch(() => null), patienceMs)
    await collector.recorded(BigInt(head))
    await planWhen('the members to report', ({ members }) =>
      running().every(({ name }) =>
        members.some((one) => one.name === name && one.lastKnown?.revision === String(head)),
      ),
    )
    return head
  }
  const recorded = (epoch = 2) =>
    until(
      'the new epoch to be live',
      async () => {
        const [{ cluster }] = await json('status')
        return cluster.epoch >= epoch && cluster.state === 'live'
      },
      patienceMs,
    )
  const operator = await createOperator({
    etcd,
    binaries,
    env: { ...env, ...credentials },
    async moveTo(endpoints) {
      if (endpoints.some((one) => etcd.endpoints.includes(one))) return
      await collector.stop()
      await collector.start({ ...settings, endpoints })
    },
    recorded,
  })
  for (const name of ['kept', 'changed', 'deleted', 'contested']) await etcdctl('put', `/app/${name}`, 'old')
  await settle()
  return {
    etcd,
    operator,
    cli,
    etcdctl,
    settle,
    planWhen,
    recorded,
    reader: collector.reader,
    stopEtcdscope: () => collector.stop(),
    startEtcdscope: () => collector.start(settings),
    /** Sets up a host for a member, and does not start it. It replaces the host of the same name. */
    async newHost(name: string) {
      const [clientPort, peerPort] = await freePorts(2)
      const peerUrl = `http://127.0.0.1:${peerPort}`
      const member = new EtcdMember({
        name,
        endpoint: `https://127.0.0.1:${clientPort}`,
        peerUrl,
        peerUrlForOthers: peerUrl,
        binary: binaries.etcd,
        folder: mkdtempSync(path.join(etcd.folder, 'host-')),
        certificates: etcd.certificates,
        args: serverTlsArgs(etcd.certificates, true),
      })
      const at = etcd.members.findIndex((one) => one.name === name)
      etcd.members.splice(at < 0 ? etcd.members.length : at, 1, member)
      return member
    },
    lost: async (): Promise<string> => (await cli('export', '--lost')).err,
    /** Makes five revisions. */
    async write() {
      await until('a leader', () => revision().catch(() => null), patienceMs)
      await etcdctl('put', '/app/changed', 'new "value"\nwith $(two) lines')
      await etcdctl('del', '/app/deleted')
      await etcdctl('put', '/app/created', 'new')
      await etcdctl('put', '/app/contested', 'new')
      const lease = /lease (\w+) granted/.exec(await etcdctl('lease', 'grant', '600'))?.[1]
      await etcdctl('put', '/app/leased', 'new', `--lease=${lease}`)
      return settle()
    },
    async keys(): Promise<Record<string, string>> {
      const { kvs = [] } = JSON.parse(await etcdctl('get', '', '--prefix', '-w', 'json'))
      return Object.fromEntries(kvs.map(({ key, value = '' }) => [atob(key), atob(value)]))
    },
    applyLost: () => operator.shell(`sh lost.sh --endpoints=${running()[0].endpoint}`),
  }
}

export const kill = (...members: EtcdMember[]) => Promise.all(members.map((member) => member.kill('SIGKILL')))
export const isDown = ({ quorum, members }: RecoveryPlan) =>
  quorum === 'lost' && members.every(({ state }) => state !== 'responding' && state !== 'unknown')
export const losses = ({ options }: RecoveryPlan) =>
  Object.fromEntries(options.map(({ id, lostRevisions }) => [id, lostRevisions]))
export const optionOf = ({ options }: RecoveryPlan, id: string) => options.find((one) => one.id === id)
export const withoutLeased = ({ '/app/leased': _, ...keys }: Record<string, string>) => keys
export const oldKeys = { '/app/kept': 'old', '/app/changed': 'old', '/app/deleted': 'old', '/app/contested': 'old' }

export const namesOf = (...members: EtcdMember[]) => members.map(({ name }) => name).join()
