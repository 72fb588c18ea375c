import { execFile } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import type { CheckResult, DoctorReport } from '../../../lib/contract'
import { runCli } from './runCli'

export const checksOf = ({ items }: DoctorReport): Record<string, CheckResult & { text: string }> =>
  Object.fromEntries(items.map((one) => [one.id, { ...one, text: one.details.join(' ') }]))

export const idsWith = ({ items }: DoctorReport, status: CheckResult['status']) =>
  items.flatMap((one) => (one.status === status ? one.id : []))

export async function runDoctor(args: readonly string[], env: Record<string, string> = {}) {
  const { code, out, err } = await runCli(['doctor', '--json', ...args], { env })
  if (code > 1) throw new Error(`doctor exited with ${code}: ${err}`)
  const report: DoctorReport = JSON.parse(out)
  return { code, out, report, checks: checksOf(report) }
}

/** Runs the commands of a fix in a shell that finds `program`. */
export async function applyFix({ fix }: CheckResult, program: string, cwd: string, env: Record<string, string> = {}) {
  const commands = fix.flatMap(({ command }) => command ?? [])
  if (commands.length === 0) throw new Error('The fix has no command.')
  const PATH = `${path.dirname(program)}:${process.env.PATH}`
  for (const command of commands) await promisify(execFile)('sh', ['-c', command], { cwd, env: { ...env, PATH } })
}
