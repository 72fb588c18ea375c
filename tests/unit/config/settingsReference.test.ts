import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { secretNames } from '@/lib/config/alerts/configChannels'
import { configFile } from '@/lib/config/schema/configSchema'
import { alertRuleInput, channelInput } from '@/lib/contract'
import { channelKindNames, fieldsOf } from '@/lib/contract/alerts/channelKinds'
import { code, generatedNotice, markdownTable } from '../../support/generators/referencePage'

interface Schema {
  readonly description?: string
  readonly default?: unknown
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly items?: Schema
  readonly oneOf?: readonly Schema[]
}

interface Key {
  /** For example, `clusters[].tls.caFile`. */
  readonly path: string
  /** The `kind` that the parent object must have for this key to exist. Undefined if the key exists for every kind. */
  readonly kind: string | undefined
  readonly required: boolean
  readonly schema: Schema
}

const kindOf = ({ properties }: Schema) => String(properties?.kind?.const)

function keysOf(parent: Schema, prefix = '', kind?: string): Key[] {
  if (parent.oneOf !== undefined) {
    const schema = { description: 'Selects which of the following keys apply.', enum: parent.oneOf.map(kindOf) }
    const variants = parent.oneOf.flatMap((variant) => keysOf(variant, prefix, kindOf(variant)))
    return [{ path: `${prefix}kind`, kind, required: true, schema }, ...variants]
  }
  return Object.entries(parent.properties ?? {}).flatMap(([name, schema]) => {
    if (schema.const !== undefined) return []
    const path = prefix + name
    const required = schema.default === undefined && parent.required?.includes(name) === true
    return [
      { path, kind, required, schema },
      ...keysOf(schema.items ?? schema, `${path}${schema.items ? '[]' : ''}.`, kind),
    ]
  })
}

const allKeys = (schema: z.ZodType) => keysOf(z.toJSONSchema(schema, { unrepresentable: 'any' }) as Schema)

/** The schema lets an API update omit stored secrets, but the configuration file must provide them. */
const requiredTargetKeys = new Set(
  channelKindNames.flatMap((kind) =>
    fieldsOf(kind).flatMap(({ name, optional }) => (optional ? [] : `${kind} target.${name}`)),
  ),
)

function defaultOf({ path, kind, required, schema: { default: value } }: Key): string {
  if (required || requiredTargetKeys.has(`${kind} ${path}`)) return '**required**'
  if (typeof value === 'string') return value
  const json = JSON.stringify(value ?? null)
  return ['null', '[]', '{}'].includes(json) ? '' : json
}

function cellsOf(key: Key): string[] {
  const { path, schema } = key
  const choices =
    path === 'measure.state' ? 'see [States](alerts.md#states)' : (schema.items ?? schema).enum?.map(code).join(', ')
  return [
    `${describedElsewhere[path] ?? schema.description}${choices === undefined ? '' : ` Values: ${choices}.`}${path in sameAs ? ` It has the same keys as ${code(sameAs[path])}.` : ''}`,
    defaultOf(key),
  ]
}

/** These keys have the same children as another key. */
const sameAs: Readonly<Record<string, string>> = {
  'clusters[].retention': 'retention',
  'profiles[].checks[].actual': 'desired',
  matchers: 'measure.where[]',
}
const redactionDefaults = 'clusters[].redact.defaults'
/** Another page has the full description of these keys. */
const describedElsewhere: Readonly<Record<string, string>> = {
  [redactionDefaults]:
    'One key for each [built-in rule](security.md#redaction). Set it to `false` to turn the rule off.',
  'access.groups[].role': 'The [role](../operations/authentication.md#roles) to assign.',
}
const isChildOf = (parent: string, { path }: Key) => path.startsWith(`${parent}.`) || path.startsWith(`${parent}[].`)
/** The description of a secret, such as `password`, names its `File` and `Env` forms. */
const isSecretForm = ({ path }: Key) =>
  fileKeys.some(
    (secret) =>
      [`${secret.path}File`, `${secret.path}Env`].includes(path) &&
      secret.schema.description?.includes(code(path.split('.').at(-1))),
  )
const isRepeated = (key: Key) =>
  isSecretForm(key) || [...Object.keys(sameAs), redactionDefaults].some((parent) => isChildOf(parent, key))

/** A key that means the same for several kinds has one row. */
function rowsOf(keys: readonly Key[]): string[][] {
  const meaningOf = (key: Key) => [key.path, ...cellsOf(key)].join('\n')
  return keys.flatMap((key) => {
    const same = keys.filter((other) => meaningOf(other) === meaningOf(key))
    if (same[0] !== key) return []
    const kinds = key.kind === undefined ? '' : ` (${same.map(({ kind }) => kind).join(', ')})`
    return [[code(key.path) + kinds, ...cellsOf(key)]]
  })
}
const table = (keys: readonly Key[]) =>
  markdownTable(['Key', 'Description', 'Default'], rowsOf(keys.filter((key) => !isRepeated(key))))

const fileKeys = allKeys(configFile).filter(({ path }) => !/^alerts\.(rules|channels)\[\]/.test(path))
const ruleKeys = allKeys(alertRuleInput).filter(({ path }) => !path.includes('.expression.'))
const channelKeys = allKeys(channelInput)

it('every configuration key has a description', () => {
  const undescribed = [...fileKeys, ...ruleKeys, ...channelKeys].filter(({ schema }) => !schema.description)
  expect(undescribed.map(({ path }) => path)).toEqual([])
})

it('docs/reference/security.md describes every built-in redaction rule', () => {
  const page = readFileSync('docs/reference/security.md', 'utf8')
  const names = fileKeys.filter((key) => isChildOf(redactionDefaults, key)).map(({ path }) => path.split('.').at(-1))
  expect(names).not.toEqual([])
  expect(names.filter((name) => !page.includes(`| ${code(name)} |`))).toEqual([])
})

it('docs/reference/configuration.md matches the schemas', async () => {
  const sectionOf = ({ path }: Key) => /^(\w+)[.[]/.exec(path)?.[1]
  const tableOf = (section?: string) => table(fileKeys.filter((key) => sectionOf(key) === section))
  const nested = [...new Set(fileKeys.map(sectionOf))]
    .filter(Boolean)
    .map((name) => `## ${code(name)}\n\n${tableOf(name)}`)
  const page = `# Configuration file

${generatedNotice('settingsReference')}

Set \`ETCDSCOPE_CONFIG\` to the path of a YAML file with these keys. \`[]\` marks the entries of a list. A required key is
needed only if its parent is present. See [Environment variables](environment.md) for an example and for the format of
durations, sizes and paths. Most keys can be [changed without a restart](../operations/changing-configuration.md).

To keep a secret out of the file, use a \`File\` or \`Env\` form that its description names. For example, \`passwordFile\` is the path of
a file that contains the password, and \`passwordEnv\` is the name of an environment variable.

## Top-level keys

${tableOf()}

${nested.join('\n\n')}

## \`alerts.rules[]\`

A name in parentheses is the \`kind\` that the key applies to. The format of \`measure.expression\` is defined by
\`AlertExpression\` in \`/api/v1/openapi.json\`. See [Alerting](../guides/alerting.md) for examples.

${table(ruleKeys)}

## \`alerts.channels[]\`

These \`target\` keys have a \`File\` and an \`Env\` form:
${[...secretNames].map(code).join(', ')}.

${table(channelKeys)}
`
  await expect(page).toMatchFileSnapshot('../../../docs/reference/configuration.md')
})
