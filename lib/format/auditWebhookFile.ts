/** Builds the file for `--audit-webhook-config-file`. Paths in the file are relative to the file's directory. */
export function auditWebhookFile(url: string, needsToken: boolean): string {
  const caLines = url.startsWith('https:')
    ? '      # Remove this line if a public CA signed the certificate.\n      certificate-authority: etcdscope-ca.crt\n'
    : ''
  return `apiVersion: v1
kind: Config
clusters:
  - name: etcdscope
    cluster:
      server: ${url}
${caLines}users:
  - name: apiserver
    user:${needsToken ? '\n      tokenFile: etcdscope-token' : ' {}'}
contexts:
  - name: audit
    context:
      cluster: etcdscope
      user: apiserver
current-context: audit
`
}
