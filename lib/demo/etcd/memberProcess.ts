import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../core/clock'
import { withoutEtcdVariables } from '../../core/system/withoutEtcdVariables'
import { quotaBytes, retentionMinutes } from './localCluster'

export interface MemberAddress {
  readonly name: string
  readonly clientPort: number
  readonly peerPort: number
}

export interface MemberProcess {
  readonly pid: number
  readonly exited: Promise<void>
  /** Sends SIGTERM, and SIGKILL after `killAfterMs`. Resolves when the process has exited. */
  stop(killAfterMs: number): Promise<void>
  kill(): Promise<void>
}

/** Starts one member. Its output goes to `<folder>/<name>.log`, which is overwritten at each start. */
export function startMember(
  etcd: string,
  folder: string,
  member: MemberAddress,
  all: readonly MemberAddress[],
): MemberProcess {
  const peerUrl = (one: MemberAddress) => `http://127.0.0.1:${one.peerPort}`
  const clientUrl = `http://127.0.0.1:${member.clientPort}`
  const log = openSync(join(folder, `${member.name}.log`), 'w')
  const args = [
    `--name=${member.name}`,
    `--data-dir=${join(folder, member.name)}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl(member)}`,
    `--initial-advertise-peer-urls=${peerUrl(member)}`,
    `--initial-cluster=${all.map((one) => `${one.name}=${peerUrl(one)}`).join(',')}`,
    `--initial-cluster-token=etcdscope-demo-${all[0]?.peerPort}`,
    '--initial-cluster-state=new',
    `--quota-backend-bytes=${quotaBytes}`,
    '--snapshot-count=5000',
    '--max-wals=2',
    '--auto-compaction-mode=periodic',
    `--auto-compaction-retention=${retentionMinutes}m`,
    '--metrics=extensive',
    '--logger=zap',
    '--log-level=warn',
  ]
  const child = spawn(etcd, args, {
    // In a separate session, the members do not receive Ctrl-C, so the demo can stop them cleanly.
    detached: true,
    stdio: ['ignore', log, log],
    env: withoutEtcdVariables(process.env),
  })
  closeSync(log)
  return memberProcess(child)
}

function memberProcess(child: ChildProcess): MemberProcess {
  const exited = new Promise<void>((resolve) => {
    child.once('exit', () => resolve())
    child.once('error', () => resolve())
  })
  const kill = async () => {
    child.kill('SIGKILL')
    await exited
  }
  return {
    pid: child.pid ?? 0,
    exited,
    kill,
    async stop(killAfterMs) {
      child.kill('SIGTERM')
      const cancelKill = new AbortController()
      const killTimer = systemClock.sleep(killAfterMs, cancelKill.signal).then(() => {
        if (!cancelKill.signal.aborted) child.kill('SIGKILL')
      })
      await exited
      cancelKill.abort()
      await killTimer
    },
  }
}
