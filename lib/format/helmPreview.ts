import type { HelmPreview } from '../contract/plain'
import { groupBy } from '../core/groupBy'

/** The texts around the diff of a Helm rollback, which the dialog and the CLI share. */

type Edit = HelmPreview['edits'][number]

export const unknownTexts: Readonly<Record<HelmPreview['unknown'][number]['reason'], string>> = {
  default: 'Its earlier value can be a default of the server. Helm restores it only if the chart sets it.',
  edited: 'The result depends on whether a chart has adopted the manual value.',
  failed: 'A Helm run did not complete, so the object may not show what its chart sets.',
  parent: 'Helm may remove the whole list or map that contains it.',
  server: 'The API server decides its value.',
  unrecorded: 'It was edited before the recording, so the value in the chart was never seen.',
  secret: 'Its values are not stored. Helm restores those that the chart sets.',
  owners: 'Its managedFields do not show which fields the chart sets.',
  membership: 'It is unknown which revisions have it. Helm can delete it, restore it, or leave it as it is.',
  retention: 'Retention has removed versions from the time of the target revision.',
  hooks: 'If the chart has rollback hooks, Helm runs them.',
  'no-target': 'The objects of the target revision are not recorded, so there is no preview.',
  'late-start':
    'The target revision was not observed. Helm also restores what was removed before it was first recorded, and objects outside the namespace can be missing.',
  'other-namespaces':
    'The installation was not recorded, so objects outside the namespace are missing unless Helm has written them since.',
  'not-visible': 'The release can have objects that are not recorded, or that you cannot access.',
  limit: 'The search for the objects of the release reached its limit, so some can be missing.',
}

export const keptHeading = 'Manual edits that stay'
export const unknownHeading = 'Not in the diff, because it is unknown'

const maxNamedFields = 8

function fieldList(entries: readonly { readonly field: string | null }[]): string {
  const fields = entries.flatMap(({ field }) => field ?? [])
  const more = fields.length > maxNamedFields ? ` and ${fields.length - maxNamedFields} more` : ''
  return `${fields.slice(0, maxNamedFields).join(', ')}${more}`
}

/** Writes one line for each object and author. */
function editLines(
  edits: readonly Edit[],
  outcome: Edit['outcome'],
  line: (edit: Edit, by: string, fields: string) => string,
) {
  const groups = groupBy(
    edits.filter((edit) => edit.outcome === outcome),
    ({ object, author }) => `${object} ${author}`,
  )
  return [...groups.values()].flatMap((own) =>
    own.slice(0, 1).map((edit) => line(edit, edit.author ?? 'an unknown author', fieldList(own))),
  )
}

export function overwrittenEditLines(edits: readonly Edit[]): string[] {
  const lines = (outcome: Edit['outcome'], overwrites: string, recreates: string) =>
    editLines(edits, outcome, ({ object, field }, by, fields) =>
      field === null
        ? `Helm ${recreates} ${object}, which ${by} deleted.`
        : `Helm ${overwrites} what ${by} changed in ${object}: ${fields}.`,
    )
  return [...lines('overwritten', 'overwrites', 're-creates'), ...lines('unknown', 'may overwrite', 'may re-create')]
}

export const keptEditLines = ({ edits }: HelmPreview): string[] =>
  editLines(edits, 'kept', ({ object }, by, fields) => `${object}, by ${by}: ${fields}`)

export function unknownLines({ unknown }: HelmPreview): string[] {
  return [...groupBy(unknown, ({ object, reason }) => `${object} ${reason}`).values()].flatMap((own) =>
    own.slice(0, 1).map(({ object, field, text }) => {
      if (object === null) return text
      return `${object}${field === null ? '' : `, ${fieldList(own)}`}: ${text}`
    }),
  )
}
