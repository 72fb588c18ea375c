import { expect, it } from 'vitest'
import type { z } from 'zod'
import { type ApiEndpoint, endpoints } from '@/lib/contract'
import { endpointDenialReason } from '@/lib/contract/access/permissions'
import { code, generatedNotice, markdownTable } from '../../support/generators/referencePage'

type AnyEndpoint = ApiEndpoint<z.ZodObject, z.ZodObject, unknown>

const headings: Record<AnyEndpoint['needs'], string> = {
  anyone: 'No authentication required',
  viewer: 'Viewer, editor or admin',
  editor: 'Editor or admin',
  admin: 'Admin',
  sender: 'Sender token or admin',
}

/** Builds a row with the server's own permission check, so the reference page cannot disagree with the server. */
function rowOf(endpoint: AnyEndpoint): string[] {
  const { method = 'GET', path, summary } = endpoint
  const scopes = [
    { clusters: ['prod'], namespaces: null },
    { clusters: null, namespaces: ['shop'] },
  ]
  const access = scopes.map((scope) =>
    endpointDenialReason(endpoint, { role: 'admin', ...scope }) === null ? 'Allowed' : 'Denied',
  )
  return [code(`${method} ${path}`), summary, ...access]
}

it('docs/reference/permissions.md matches the permissions of each endpoint', async () => {
  const sections = Object.entries(headings).map(([role, heading]) => {
    const rows = Object.values<AnyEndpoint>(endpoints)
      .filter(({ needs }) => needs === role)
      .map(rowOf)
    return `## ${heading}\n\n${markdownTable(['Request', 'Description', 'Limited to clusters', 'Limited to namespaces'], rows)}`
  })
  const page = `# Permissions

${generatedNotice('permissionsReference')}

An editor has all the permissions of a viewer, and an admin has all the permissions of an editor. The sender role is
separate. It is for API tokens that only send audit events and etcd's log.

A user or token can also be limited to specific clusters or namespaces. The last two columns show whether such a caller
can make the request. An allowed request covers only the caller's clusters and namespaces. See
[Authentication](../operations/authentication.md) for how to assign roles and limits.

${sections.join('\n\n')}
`
  await expect(page).toMatchFileSnapshot('../../../docs/reference/permissions.md')
})
