import { expect, it } from 'vitest'
import type { CommandSpec, OptionSpec } from '@/lib/cli/command'
import { commands } from '@/lib/cli/commands'
import { exitCodeDescriptions } from '@/lib/cli/exitCodes'
import { formatOption, usageOf } from '@/lib/cli/parsers'
import { code, generatedNotice, markdownTable } from '../../support/generators/referencePage'

const specs = commands.map(({ spec }) => spec).filter(({ hidden }) => hidden !== true)
type Option = [string, OptionSpec]

const optionItem = ([name, option]: Option) => `- ${code(formatOption(name, option))}: ${option.help}`
const allOptions = specs.flatMap(({ options = {} }) => Object.entries(options))
const uses = (option: Option) => allOptions.filter((other) => optionItem(other) === optionItem(option)).length
/** The most frequent meaning of each option that at least three commands share. */
const commonOptions = new Map(
  allOptions
    .filter((option) => uses(option) >= 3)
    .toSorted((a, b) => uses(a) - uses(b))
    .map((option) => [option[0], optionItem(option)]),
)
const isCommon = (option: Option) => commonOptions.get(option[0]) === optionItem(option)

/** The page states once which commands take these options. */
const queryOptions = ['cluster', 'output', 'json', 'server', 'token']
const isQuery = ({ options = {} }: CommandSpec) => 'server' in options
const link = ({ name }: CommandSpec) => `[${code(name)}](#${name})`
const flags = (options: readonly Option[]) => options.map(([name]) => code(`--${name}`)).join(', ')

/** These pages cover a command's description and examples, so the reference links to them instead. */
const guides: Readonly<Record<string, string>> = {
  doctor: '[the guide](../guides/doctor.md)',
  recover: '[Recover a broken cluster](../guides/recovery.md)',
  'check-backup': '[Checking etcd backups](../guides/etcd-backups.md)',
  connect: '[Connecting a cluster](../operations/connecting.md)',
  report: '[Reports](../guides/incidents.md#reports)',
  analyze: '[Importing data](../guides/importing.md#analyze-files-without-a-server)',
  'as-of': '[kubectl at a past time](../guides/as-of.md)',
  rollback: '[Rolling back](../guides/rollback.md)',
  export: '[Rolling back](../guides/rollback.md)',
  'compare-copies': '[Recover a broken cluster](../guides/recovery.md#choose-among-the-survivors)',
  'export-changes': '[Export changes](../guides/auditing.md#export-changes)',
  'secret-reads': '[Find out who read a Secret](../guides/auditing.md#find-out-who-read-a-secret)',
  verify: '[Verify the history](../operations/backup-and-upgrade.md#verify-the-history)',
  purge: '[Purge stored values](../operations/redaction.md#purge-stored-values)',
  backup: '[Back up](../operations/backup-and-upgrade.md#back-up)',
  restore: '[Restore](../operations/backup-and-upgrade.md#restore)',
  'migrate-store': '[Migrate from SQLite](../operations/postgresql.md#migrate-from-sqlite)',
  'import-snapshot': '[etcd snapshots](../guides/importing.md#etcd-snapshots)',
  'import-metrics': '[Prometheus metrics](../guides/importing.md#prometheus-metrics)',
  'import-audit': '[Audit log setup](../operations/audit-log.md#import)',
  'import-log': "[etcd's log](../operations/etcd-log.md#import-a-file)",
  mcp: '[AI assistants](../guides/assistants.md)',
  'admin-link': '[Create the first admin](../operations/authentication.md#create-the-first-admin)',
}

const ownOptions = (spec: CommandSpec) => Object.entries(spec.options ?? {}).filter((option) => !isCommon(option))

/** Finds an earlier command that already describes several of this command's options. */
function repeatedOptions(spec: CommandSpec) {
  return specs
    .slice(0, specs.indexOf(spec))
    .map((earlier) => {
      const described = ownOptions(earlier).map(optionItem)
      return { earlier, options: ownOptions(spec).filter((option) => described.includes(optionItem(option))) }
    })
    .find(({ options }) => options.length >= 2)
}

function sectionOf(spec: CommandSpec): string {
  const { name, summary, about = '', examples } = spec
  const common = Object.entries(spec.options ?? {})
    .filter(isCommon)
    .filter(([option]) => !(isQuery(spec) && queryOptions.includes(option)))
  const repeated = repeatedOptions(spec)
  const items = [
    ...Object.values(spec.arguments ?? {})
      .filter(({ placeholder }) => placeholder !== 'KEY')
      .map(({ placeholder, help }) => `- ${code(placeholder)}: ${help}`),
    ...ownOptions(spec)
      .filter(([option]) => !repeated?.options.some(([other]) => other === option))
      .map(optionItem),
    ...(repeated ? [`- ${flags(repeated.options)}: as for ${link(repeated.earlier)}`] : []),
  ]
  const guide = guides[name]
  // An example without options only repeats the usage line.
  const example = guide ? undefined : examples.find(({ line }) => line.includes(' -'))
  return [
    `### ${name}`,
    code(usageOf(spec)),
    `${summary.charAt(0).toUpperCase()}${summary.slice(1)}. ${guide ? `See ${guide}.` : about}`.trim(),
    items.join('\n'),
    common.length > 0 && `[Common options](#common-options): ${flags(common)}.`,
    example && `Example: ${code(example.line)}`,
  ]
    .filter(Boolean)
    .join('\n\n')
}

function queryOptionItem(name: string): string {
  const without = specs.filter((spec) => isQuery(spec) && !(name in (spec.options ?? {})))
  const exceptions = without.length > 0 ? `; not for ${without.map((spec) => code(spec.name)).join(', ')}` : ''
  return `${commonOptions.get(name)}${exceptions}`
}

const exitCodeRows = (command: string, codes: CommandSpec['exitCodes'] = {}) =>
  Object.entries(codes).map((row) => [command, ...row])

/** Commands with the same exit codes share their rows. */
function commandExitCodeRows(): string[][] {
  const keyOf = ({ exitCodes }: CommandSpec) => JSON.stringify(exitCodes)
  return [...new Set(specs.map(keyOf))].flatMap((key) => {
    const group = specs.filter((spec) => keyOf(spec) === key)
    return exitCodeRows(group.map(({ name }) => code(name)).join(', '), group[0]?.exitCodes)
  })
}

it('docs/reference/cli.md matches the command definitions', async () => {
  const exitCodes = [...exitCodeRows('Default', exitCodeDescriptions), ...commandExitCodeRows()]
  const otherCommonOptions = [...commonOptions].filter(([name]) => !queryOptions.includes(name)).map(([, item]) => item)
  const page = `# Command line

${generatedNotice('cli/manual')}

Run \`etcdscope COMMAND --help\` for more examples. If you repeat an option that takes a list, its values are added. Any other option keeps its last value, with a warning.

The query commands are ${specs.filter(isQuery).map(link).join(', ')}.

The other commands are ${specs
    .filter((spec) => !isQuery(spec))
    .map(link)
    .join(', ')}.

## Common options

Query commands read the database in \`DATABASE_URL\` directly. They work even if etcdscope and etcd are not running. To
query a running etcdscope instead, set its URL and, if it requires authentication, an API token:

    export ETCDSCOPE_URL=https://etcdscope.example ETCDSCOPE_TOKEN=…
    etcdscope status

Query commands take these options:

${queryOptions.map(queryOptionItem).join('\n')}

These options apply to the commands that list them:

${otherCommonOptions.join('\n')}

## Keys and times

\`KEY\` is an etcd key (\`/registry/deployments/shop/web\`, \`app/config\`) or a Kubernetes object (\`deploy/web -n shop\`,
\`deploy/shop/web\`, \`widgets.example.io/shop/one\`). Deleted objects are also found.

\`TIME\` is a time such as \`1h\` (one hour ago), \`yesterday\`, \`14:00\`, \`2026-01-31 14:00\` or an RFC 3339 timestamp.
\`REV|TIME\` also accepts a revision, such as \`12345\`. Times without a zone, and times in text output, use the local time zone.

## Output

- \`-o json\` prints [API](api.md) responses.
- Output to a pipe or file is not truncated and has no colour. \`FORCE_COLOR=1\` enables colour and \`NO_COLOR=1\` disables it.
- Control characters in stored data are escaped, for example as \`\\x1b\`. Only \`get --raw\` and \`export\` write them
  unescaped, and only to a pipe or file.

## Exit codes

A row for a specific command overrides the default meaning of that code.

${markdownTable(['Command', 'Code', 'Meaning'], exitCodes)}

## Commands

${specs.map(sectionOf).join('\n\n')}
`
  await expect(page).toMatchFileSnapshot('../../../docs/reference/cli.md')
})
