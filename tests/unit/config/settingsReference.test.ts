import { expect, it } from 'vitest'
import { z } from 'zod'
import { configFile } from '@/lib/config/configSchema'
import { alertRuleInput, channelInput } from '@/lib/contract'

/**
 * `docs/reference/configuration.md` is made of the schemas that read the file:
 * `npx vitest run --project unit settingsReference --update` writes it anew.
 */

interface Schema {
  readonly type?: string
  readonly description?: string
  readonly default?: unknown
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly items?: Schema
  readonly oneOf?: readonly Schema[]
  readonly anyOf?: readonly Schema[]
  readonly $ref?: string
}

const jsonOf = (schema: z.ZodType): Schema => z.toJSONSchema(schema, { unrepresentable: 'any' }) as Schema

/** Every key below a schema, with where it stands: `clusters[].tls.caFile`. */
function rowsOf(schema: Schema, at = '', of = ''): string[] {
  return Object.entries(schema.properties ?? {}).flatMap(([name, property]) => {
    if (property.const !== undefined) return []
    const path = at === '' ? name : `${at}.${name}`
    const below = `${path}${property.items ? '[]' : ''}`
    const inner = property.items ?? property
    const kinds = inner.oneOf ?? []
    return [
      rowOf(path, of, property),
      ...(kinds.length === 0
        ? []
        : [`| \`${path}.kind\` | ${kinds.map((kind) => `\`${kindOf(kind)}\``).join(', ')} |  |`]),
      ...rowsOf(inner, below, of),
      ...kinds.flatMap((kind) => rowsOf(kind, below, kindOf(kind))),
    ]
  })
}

/** Schemas of one list differ in a constant. */
function kindOf({ properties = {} }: Schema): string {
  return String(Object.values(properties).find(({ const: value }) => value !== undefined)?.const)
}

function rowOf(path: string, of: string, property: Schema): string {
  const choices = property.enum?.map((choice) => `\`${choice}\``).join(', ')
  const meaning = [property.description, choices].filter((part) => part !== undefined).join(': ')
  return `| \`${path}\`${of === '' ? '' : ` of ${of}`} | ${escaped(meaning)} | ${escaped(defaultOf(property.default))} |`
}

function defaultOf(value: unknown): string {
  if (value === undefined || (typeof value === 'object' && JSON.stringify(value).length <= 2)) return ''
  return typeof value === 'string' ? value : JSON.stringify(value)
}

const escaped = (text: string) => text.replaceAll('|', '\\|')
const table = (rows: readonly string[]) => ['| key | meaning | default |', '|---|---|---|', ...rows].join('\n')

it('docs/reference/configuration.md says what the schemas say', async () => {
  const page = `# The settings file

Every key of the YAML file that \`ETCDSCOPE_CONFIG\` names. \`[]\` stands for each entry of a list.
[Settings](environment.md) shows an example and how durations, sizes and paths are written.

${table(rowsOf(jsonOf(configFile)).filter((row) => !/`alerts\.(rules|channels)\[\]/.test(row)))}

## Each of \`alerts.rules\`

An expression (\`measure.kind: expression\`) is written as \`AlertExpression\` in \`/api/v1/openapi.json\`.

${table(rowsOf(jsonOf(alertRuleInput)).filter((row) => !row.includes('.expression.')))}

## Each of \`alerts.channels\`

\`url\`, \`secret\`, \`bearerToken\`, \`routingKey\` and \`password\` may be kept out of the file: \`urlFile\` names a file that
holds it, \`urlEnv\` a variable.

${table(rowsOf(jsonOf(channelInput)))}
`
  await expect(page).toMatchFileSnapshot('../../../docs/reference/configuration.md')
})
