import { expect, it } from 'vitest'
import type { CommandSpec, OptionSpec } from '@/lib/cli/command'
import { commands } from '@/lib/cli/commands'
import { exitCodeDescriptions } from '@/lib/cli/exitCodes'
import { formatOption } from '@/lib/cli/help'
import { usageOf } from '@/lib/cli/parseCommandLine'
import { code, generatedNotice, markdownTable } from '../../support/generators/referencePage'

const specs = commands.map(({ spec }) => spec).filter(({ hidden }) => hidden !== true)
type Option = [string, OptionSpec]

const optionItem = ([name, option]: Option) => `- ${code(formatOption(name, option).trim())}: ${option.help}`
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

function sectionOf(spec: CommandSpec): string {
  const { name, summary, about = '', examples } = spec
  const options = Object.entries(spec.options ?? {})
  const common = options.filter(isCommon).map(([option]) => code(`--${option}`))
  const items = [
    ...Object.values(spec.arguments ?? {})
      .filter(({ placeholder }) => placeholder !== 'KEY')
      .map(({ placeholder, help }) => `- ${code(placeholder)}: ${help}`),
    ...options.filter((option) => !isCommon(option)).map(optionItem),
  ]
  // An example without options only repeats the usage line.
  const example = examples.find(({ line }) => line.includes(' -'))
  return [
    `### ${name}`,
    code(usageOf(spec)),
    `${summary.charAt(0).toUpperCase()}${summary.slice(1)}. ${about}`.trim(),
    items.join('\n'),
    common.length > 0 && `[Common options](#common-options): ${common.join(', ')}.`,
    example && `\`\`\`sh\n# ${example.description}\n${example.line}\n\`\`\``,
  ]
    .filter(Boolean)
    .join('\n\n')
}

const exitCodeRows = (command: string, codes: CommandSpec['exitCodes'] = {}) =>
  Object.entries(codes).map((row) => [command, ...row])

it('docs/reference/cli.md matches the command definitions', async () => {
  const index = specs.map(({ name }) => `[${code(name)}](#${name})`)
  const exitCodes = [
    ...exitCodeRows('Default', exitCodeDescriptions),
    ...specs.flatMap((spec) => exitCodeRows(code(spec.name), spec.exitCodes)),
  ]
  const page = `# Command line

${generatedNotice('cli/manual')}

Run \`etcdscope COMMAND --help\` for more examples.

The commands are ${index.join(', ')}.

## Common options

Query commands read the database in \`DATABASE_URL\` directly. They work even if etcdscope and etcd are not running. To
query a running etcdscope instead, set its URL and, if it requires authentication, an API token:

    export ETCDSCOPE_URL=https://etcdscope.example ETCDSCOPE_TOKEN=…
    etcdscope status

${[...commonOptions.values()].join('\n')}

## Keys and times

\`KEY\` is an etcd key (\`/registry/deployments/shop/web\`, \`app/config\`) or a Kubernetes object (\`deploy/web -n shop\`,
\`deploy/shop/web\`, \`widgets.example.io/shop/one\`). Deleted objects are also found.

\`TIME\` is a time such as \`1h\` (one hour ago), \`yesterday\`, \`14:00\`, \`2026-01-31 14:00\` or an RFC 3339 timestamp.
\`REV|TIME\` also accepts a revision, such as \`12345\`. Times without a zone, and times in text output, use the local time zone.

## Output

- \`-o json\` prints [API](api.md) responses. \`changes\` and \`compare\` print one item per line.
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
