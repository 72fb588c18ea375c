import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { limits } from '@/lib/http/limits'
import { readText } from '../../support/readText'

const page = resolve(import.meta.dirname, '../../../docs/reference/security.md')
const text = readText(page)
const guarantees = resolve(import.meta.dirname, '../../../lib/access/README.md')
const section = (title: string, source: string) => source.split(/^## /m).find((part) => part.startsWith(title)) ?? ''
const rowsOf = (title: string, source = text) =>
  section(title, source)
    .split('\n')
    .filter((line) => line.startsWith('| '))
    .slice(1)

describe('docs/reference/security.md', () => {
  it.each(rowsOf('Guarantees', readText(guarantees)))('links to an existing test: %s', (row) => {
    const tests = [...row.matchAll(/\]\(([^)]+\.test\.ts)\)/g)].map(([, path]) => join(dirname(guarantees), path ?? ''))
    expect(tests).not.toEqual([])
    expect(tests.filter((path) => !existsSync(path))).toEqual([])
  })

  it('shows the Kubernetes permissions that the manifests grant', () => {
    const granted = parseAllDocuments(readText(resolve(page, '../../../deploy/kubernetes/base/access.yaml')))
    const role = granted.map((document) => document.toJS()).find(({ kind }) => kind === 'ClusterRole')
    const shown = parse(/kind: ClusterRole\n(?: {4}.*\n)+/.exec(text)?.[0].replace(/^ {4}/gm, '') ?? '')
    expect(shown.rules).toEqual(role.rules)
  })

  it('documents the enforced limits', () => {
    const documented = rowsOf('Limits').join('\n').replaceAll(',', '')
    const formatted = Object.entries(limits).map(([name, limit]) => {
      if (name.endsWith('Bytes')) return `${limit / 1024} KiB`
      return name.endsWith('Ms') ? `${limit / 1000} s` : String(limit)
    })
    // The keep-alive timeout rejects no request, so it is not documented.
    expect(formatted.filter((limitText) => !documented.includes(limitText))).toEqual([
      `${limits.keepAliveTimeoutMs / 1000} s`,
    ])
  })
})
