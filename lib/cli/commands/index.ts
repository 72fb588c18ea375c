import type { Command } from '../command'
import { acceptRole } from './acceptRole'
import { adminLink } from './adminLink'
import { alerts } from './alerts'
import { analyze } from './analyze'
import { asOf } from './asOf'
import { authChanges } from './authChanges'
import { backup, copy } from './backup'
import { blame } from './blame'
import { changes } from './changes'
import { check } from './check'
import { checkBackup } from './checkBackup'
import { checkConfig } from './checkConfig'
import { collector } from './collector'
import { compare } from './compare'
import { compareCopies } from './compareCopies'
import { completeLine, completion } from './completion'
import { connect, disconnect } from './connect'
import { diff } from './diff'
import { doctor } from './doctor'
import { drift } from './drift'
import { explain } from './explain'
import { exportKeys } from './export'
import { exportChanges } from './exportChanges'
import { get } from './get'
import { history } from './history'
import { importAudit, importLog, importMetrics, importSnapshot } from './imports'
import { incidents } from './incidents'
import { keys } from './keys'
import { leaderChanges } from './leaderChanges'
import { logs } from './logs'
import { mcp } from './mcp'
import { migrateStore } from './migrateStore'
import { operation } from './operation'
import { purge } from './purge'
import { recover } from './recover'
import { report } from './report'
import { restore } from './restore'
import { rollback } from './rollback'
import { secretReads } from './secretReads'
import { serve } from './serve'
import { status } from './status'
import { verify } from './verify'
import { workloads } from './workloads'

/** Every command, in the order in which help and docs/reference/cli.md list them. */
export const commands: readonly Command[] = [
  serve,
  doctor,
  connect,
  disconnect,
  acceptRole,
  collector,
  check,
  checkConfig,
  status,
  leaderChanges,
  authChanges,
  secretReads,
  incidents,
  recover,
  compareCopies,
  report,
  analyze,
  alerts,
  logs,
  workloads,
  drift,
  explain,
  changes,
  operation,
  history,
  keys,
  get,
  asOf,
  diff,
  compare,
  blame,
  rollback,
  exportKeys,
  exportChanges,
  verify,
  checkBackup,
  purge,
  backup,
  restore,
  migrateStore,
  importSnapshot,
  importMetrics,
  importAudit,
  importLog,
  mcp,
  adminLink,
  completion,
  completeLine(() => commands),
  copy,
]
