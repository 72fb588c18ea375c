import type { ConnectionInput, ConnectionResponse } from '@/lib/contract'
import { shellQuote } from '@/lib/format/shellQuote'

/** Summarizes a connection test. `works` is true if at least one endpoint passed. */
export function summarizeConnectionTest({ endpoints, prometheus }: ConnectionResponse): {
  readonly works: boolean
  readonly sentence: string
} {
  const failed = endpoints.filter(({ steps }) => steps.some(({ outcome }) => outcome === 'failed'))
  const works = failed.length < endpoints.length
  if (failed.length === 0 && prometheus?.steps.some(({ outcome }) => outcome === 'failed')) {
    return { works, sentence: 'This cluster can be recorded, but Prometheus does not pass the test.' }
  }
  if (failed.length === 0) return { works, sentence: 'All checks passed. This cluster can be recorded.' }
  if (!works) return { works, sentence: 'This cluster cannot be recorded yet. Fix the step that failed.' }
  const members = failed.length === 1 ? 'one endpoint does' : `${failed.length} endpoints do`
  return { works, sentence: `This cluster can be recorded, but ${members} not pass the test.` }
}

/** The command that saves these settings. The user supplies the password file. */
export function connectCommand(name: string, draft: ConnectionInput): string {
  const flags = {
    name,
    endpoints: draft.endpoints?.trim().replace(/[\s,;]+/g, ','),
    user: draft.user,
    'password-file': draft.password && 'PASSWORD_FILE',
    cacert: draft.caFile,
    cert: draft.certFile,
    key: draft.keyFile,
    include: draft.include,
  }
  const words = Object.entries(flags).flatMap(([flag, value]) => (value ? `--${flag}=${shellQuote(value.trim())}` : []))
  return ['etcdscope connect', ...words].join(' ')
}
