import { expect, it } from 'vitest'
import type { CommandSpec, OptionSpec } from '@/lib/cli/command'
import { commands } from '@/lib/cli/commands'
import { exitCodeDescriptions } from '@/lib/cli/exitCodes'
import { formatOption } from '@/lib/cli/help'
import { usageOf } from '@/lib/cli/parseCommandLine'
import { formatOptions, sourceOptions } from '@/lib/cli/queryCommand'
import { code, generatedNotice, markdownTable } from '../../support/generators/referencePage'

const specs = commands.map(({ spec }) => spec).filter(({ hidden }) => hidden !== true)
const commonOptions: Record<string, OptionSpec> = { ...sourceOptions, ...formatOptions }

const optionRow = ([name, option]: [string, OptionSpec]) => [code(formatOption(name, option).trim()), option.help]
const isCommon = ([name, option]: [string, OptionSpec]) => commonOptions[name] === option

function sectionOf(spec: CommandSpec): string {
  const { name, summary, about = '', examples } = spec
  const options = Object.entries(spec.options ?? {})
  const rows = [
    ...Object.values(spec.arguments ?? {}).map(({ placeholder: shown, help }) => [code(shown), help]),
    ...options.filter((option) => !isCommon(option)).map(optionRow),
  ]
  const common = options.filter(isCommon).map(([option]) => code(`--${option}`))
  return [
    `### ${name}`,
    code(usageOf(spec)),
    `${summary.charAt(0).toUpperCase()}${summary.slice(1)}. ${about}`.trim(),
    rows.length > 0 && markdownTable(['Argument or option', 'Description'], rows),
    common.length > 0 && `[Common options](#common-options): ${common.join(', ')}.`,
    ['```sh', ...examples.flatMap(({ line, description: does }) => [`# ${does}`, line]), '```'].join('\n'),
  ]
    .filter(Boolean)
    .join('\n\n')
}

const exitCodeRows = (command: string, codes: CommandSpec['exitCodes'] = {}) =>
  Object.entries(codes).map((row) => [command, ...row])

it('docs/reference/cli.md matches the command definitions', async () => {
  const index = specs.map(({ name, summary }) => [`[${code(name)}](#${name})`, summary])
  const exitCodes = [
    ...exitCodeRows('Default', exitCodeDescriptions),
    ...specs.flatMap((spec) => exitCodeRows(code(spec.name), spec.exitCodes)),
  ]
  const page = `# Command line

${generatedNotice('cli/manual')}

Run \`etcdscope COMMAND --help\` to see the options and examples for a command in the terminal.

${markdownTable(['Command', 'Description'], index)}

## Common options

Query commands read the database in \`DATABASE_URL\` directly. They work even if etcdscope and etcd are not running. To
query a running etcdscope instead, set its URL and, if it requires authentication, an API token:

    export ETCDSCOPE_URL=https://etcdscope.example ETCDSCOPE_TOKEN=…
    etcdscope status

${markdownTable(['Option', 'Description'], Object.entries(commonOptions).map(optionRow))}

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
