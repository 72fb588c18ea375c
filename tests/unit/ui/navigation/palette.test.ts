import { describe, expect, it } from 'vitest'
import { findPages } from '@/app/_ui/frame/pageIndex'

const found = (text: string, who: Parameters<typeof findPages>[0]['who'] = null) =>
  findPages({ text, who, clusters: ['prod', 'staging'], cluster: 'prod' }).map(({ title, href }) => `${title} ${href}`)

describe('command palette page search', () => {
  it.each([
    ['mem', 'Members /c/prod/members'],
    ['retention', 'Retention /c/prod/settings'],
    ['slack', 'Channels /c/prod/alerts/channels'],
    ['mute', 'Silences /c/prod/alerts/silences'],
    ['missing', 'Integrity /c/prod/record'],
    ['all clusters', 'All clusters /clusters'],
    ['stag', 'staging /c/staging/overview'],
  ])('matches "%s" to %s', (text, page) => {
    expect(found(text)).toContain(page)
  })

  it('hides pages that the user may not see', () => {
    expect(found('people')).toHaveLength(1)
    expect(found('people', { role: 'viewer', clusters: null, namespaces: null })).toEqual([])
  })
})
