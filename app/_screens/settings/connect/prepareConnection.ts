import type { ConnectionInput, ConnectionResponse } from '@/lib/contract'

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

/** The command that starts etcdscope with these settings. The user fills in the password. */
export function startCommand(draft: ConnectionInput): string {
  const lines: readonly (readonly [string, string | undefined])[] = [
    [
      'ETCDCTL_ENDPOINTS',
      draft.endpoints
        ?.trim()
        .split(/[\s,;]+/)
        .join(','),
    ],
    ['ETCDCTL_USER', draft.user?.trim()],
    ['ETCDCTL_PASSWORD', draft.password === '' || draft.password === undefined ? '' : '…'],
    ['ETCDCTL_CACERT', draft.caFile?.trim()],
    ['ETCDCTL_CERT', draft.certFile?.trim()],
    ['ETCDCTL_KEY', draft.keyFile?.trim()],
  ]
  return [...lines.flatMap(([name, value]) => (value ? [`${name}=${quoted(value)}`] : [])), 'npm start'].join(' \\\n')
}

const quoted = (value: string) => (/^[\w./:,@%+=…-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`)
