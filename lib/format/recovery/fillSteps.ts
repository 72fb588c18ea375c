import type { RecoveryStep } from '../../contract/plain'
import { type Addressed, etcdctl } from '../etcdctl'
import { requiredVariable, shellQuote } from '../shellQuote'
import type { StepTemplate } from './distributions'

export type Named = Addressed & { readonly id: string | null }

/** A variable, because the path can differ between hosts. */
export const backupWord = requiredVariable('BACKUP').text

/** Fills in a distribution's steps for one member. `members` are those that take part, or that can take requests. */
export function fillSteps(
  templates: readonly StepTemplate[],
  subject: Named,
  members: readonly Named[],
): RecoveryStep[] {
  return templates.flatMap(({ text, command, each }) => {
    const others = members.filter(({ name }) => name !== subject.name)
    return (each === 'member' ? members : each === 'other' ? others : [subject]).map((member) => {
      const values = new Map([
        ['name', member.name],
        // k3s and RKE2 append a random suffix to the name of the Node.
        ['node', member.name.replace(/-[0-9a-f]{8}$/, '')],
        ['host', hostOf(member)],
        ['healthyHost', hostOf(others[0] ?? member)],
        ['id', member.id ?? 'MEMBER_ID'],
        ['folder', `./${fileNameOf(member)}`],
      ])
      const words = new Map([...values].map(([name, value]) => [name, shellQuote(value)]))
      words.set('backup', backupWord).set('etcdctl', etcdctl(others))
      const fill = (template: string, from: ReadonlyMap<string, string>) =>
        template.replace(/\{(\w+)\}/g, (placeholder, name: string) => from.get(name) ?? placeholder)
      return { text: fill(text, values), ...(command !== undefined && { command: fill(command, words) }) }
    })
  })
}

export const fileNameOf = ({ name }: Addressed) => name.replace(/[^\w.]+/g, '-').replace(/^[-.]+/, '') || 'member'

function hostOf({ name, peerUrls, clientUrls }: Addressed): string {
  const [url = ''] = [...peerUrls, ...clientUrls]
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : `ADDRESS_OF_${name}`
}
