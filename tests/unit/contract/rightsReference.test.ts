import { expect, it } from 'vitest'
import type { z } from 'zod'
import { type Endpoint, endpoints } from '@/lib/contract'

/**
 * `docs/reference/permissions.md` is made of the contract that the server checks:
 * `npx vitest run --project unit rightsReference --update` writes it anew.
 */
it('docs/reference/permissions.md says who may ask each endpoint', async () => {
  const order = ['anyone', 'viewer', 'editor', 'admin']
  const rows = Object.values<Endpoint<z.ZodObject, z.ZodObject, unknown>>(endpoints)
    .toSorted((a, b) => order.indexOf(a.needs) - order.indexOf(b.needs))
    .map(({ method = 'GET', path, summary, needs, limited }) => {
      const isByCluster = limited === 'byCluster' || path.includes('{cluster}')
      const ofAll = isByCluster ? 'nothing, if to namespaces' : 'nothing'
      const ofLimited = needs === 'anyone' ? 'the same' : limited === 'filtered' ? 'what is theirs' : ofAll
      return `| ${needs} | \`${method} ${path}\` | ${summary.replaceAll('|', '\\|')} | ${ofLimited} |`
    })
  const page = `# Who may do what

Each role may do all that the one before it may. The last column says what somebody gets who is limited to some clusters
or namespaces; [Signing in](../operations/authentication.md) explains both.

| role | request | what it does | who is limited |
|---|---|---|---|
${rows.join('\n')}
`
  await expect(page).toMatchFileSnapshot('../../../docs/reference/permissions.md')
})
