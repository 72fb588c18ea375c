import type { LogRecord } from './formats'

/** Tells etcd's lines from those of other programs in the same log. */

const etcdName = /(^|[._/-])etcd\d*([_-](\d+|member|server|main|events|wrapper|node\d*))*(@[\w.-]*|\.service)?$/
const toolName = /backup|restore|snapshot|defrag|compact|export|proxy|operator|health|etcd(ctl|utl|scope)/

/** Whether a program, unit or container is a tool that works on etcd. Some of them log through etcd's packages. */
export const isEtcdTool = (name: string) => name.includes('etcd') && toolName.test(name)
export const isEtcd = (name: string) => etcdName.test(name) && !isEtcdTool(name)
/** A k3s server runs etcd in its own process, so they crash together. RKE2 runs etcd in a Pod. */
export const embedsEtcd = (name: string) => /^k3s(-server)?(\.service)?$/.test(name)
/** RKE2 logs only the lines of its temporary etcd, even if the log begins after the start of that etcd. */
export const isRke2 = (name: string) => /^rke2(-server)?(\.service)?$/.test(name)

const unitExit = /^([\w@.-]{1,100}): (?:[Mm]ain process exited|A process of this unit has been killed)/

/** Whether a message of systemd or the kernel says that etcd's process ended. */
export function isEtcdExit(text: string): boolean {
  const name = (unitExit.exec(text) ?? /^.{0,80}Killed process \d+ \(([\w-]+)\)/.exec(text))?.[1] ?? ''
  return isEtcd(name) || embedsEtcd(name)
}

/** The packages of etcd's server. A common package name counts only with one of etcd's file names. */
const serverCode = new RegExp(
  `^(${String.raw`etcdmain etcdserver etcdhttp embed rafthttp raft mvcc wal snap membership cindex compactor bbolt
    v[23](rpc|http|store|alarm|compactor|discovery) (pkg/)?(trace|os|file|net|pb)util pkg/(flags|transport) auth$ lease$
    v3(@[^/]+)?/(raft|node|log|log_unstable)\.go api/capability auth/(store|simple_token|jwt|range_perm_cache)
    backend/(backend|batch_tx) storage/(backend|quota|storage|util) version/(monitor|manager) flags/flag lease/lessor
    schema/(schema|membership|migration|cindex|confstate) txn/(util|txn) apply/(apply|uber_applier) read/read
    schedule/schedule transport/listener verify/verify`.replace(/\s+/g, '|')})\\b`,
)

/** Whether the line itself shows that etcd's server wrote it. */
export const isFromServer = ({ caller = '', fields }: LogRecord) =>
  serverCode.test(caller) || fields?.['local-member-id'] !== undefined

/** etcdctl, etcdutl and the etcd clients in other programs log in the server's format. */
export const isFromClient = ({ caller = '', fields }: LogRecord) =>
  fields?.logger === 'etcd-client' ||
  fields?.logger === 'client' ||
  /^(clientv3|etcdutl|snapshot\/v3_snapshot)|\/retry_interceptor\.go/.test(caller)
