import { expect, it } from 'vitest'
import type { CommandSpec } from '@/lib/cli/command'
import { commands } from '@/lib/cli/commands'
import { exitCodeWords } from '@/lib/cli/exitCodes'

/**
 * `docs/reference/cli.md` is made of what the commands say of themselves:
 * `npx vitest run --project unit tests/unit/cli/manual.test.ts --update` writes it anew.
 */

const escaped = (text: string) => text.replaceAll('|', '\\|')
const shown = commands.map(({ spec }) => spec).filter(({ hidden }) => hidden !== true)

const commandRows = shown.map(({ name, summary, examples }) => {
  const [first] = examples
  return `| \`${name}\` | ${escaped(summary)} | ${first === undefined ? '' : `\`${escaped(first.line)}\``} |`
})

const codeRows = (codes: NonNullable<CommandSpec['exitCodes']>) =>
  Object.entries(codes).map(([code, words]) => `| ${code} | ${words} |`)

it('docs/reference/cli.md says what the commands say', async () => {
  const page = `# The command line

\`etcdscope COMMAND --help\` lists a command's options with more examples.

| command | does | such as |
|---|---|---|
${commandRows.join('\n')}

## Whom it asks

Commands read the record that \`DATABASE_URL\` names, while etcdscope runs and when it does not. They need neither etcd nor
a server. \`--server URL\` or \`ETCDSCOPE_URL\` asks a running etcdscope instead, with the API token in \`ETCDSCOPE_TOKEN\`
where it wants one; everything else stays the same.

    export ETCDSCOPE_URL=https://etcdscope.example ETCDSCOPE_TOKEN=…
    etcdscope status

## Keys and moments

\`KEY\` is a key as etcd has it (\`/registry/deployments/shop/web\`, \`app/config\`) or a Kubernetes object as kubectl names it:
\`deploy/web -n shop\`, \`deploy/shop/web\`, \`widgets.example.io/shop/one\`. Deleted objects are found too.

A \`MOMENT\` is a revision (\`12345\`) or a time: \`1h\`, \`yesterday\`, \`14:00\`, \`2026-01-31 14:00\`, RFC 3339. Times
without a zone are those of your machine, and so are all that are printed.

## For scripts

\`-o json\` prints the answers of the HTTP interface (\`/api/v1/openapi.json\`), \`changes\` and \`compare\` one item a line. In a
pipe or a file nothing is cut to the width of the screen, and there are no colours unless \`FORCE_COLOR=1\`; \`NO_COLOR=1\`
takes them away everywhere. What people stored is text: its control characters are printed as \`\\x1b\`. As it is it comes
out of \`get --raw\` and \`export\` alone, and only into a file or a pipe.

| exit code | means |
|---|---|
${codeRows(exitCodeWords).join('\n')}
${shown
  .filter(({ exitCodes }) => exitCodes !== undefined)
  .map(({ name, exitCodes = {} }) => `\n| of \`${name}\` | means |\n|---|---|\n${codeRows(exitCodes).join('\n')}\n`)
  .join('')}`
  await expect(page).toMatchFileSnapshot('../../../docs/reference/cli.md')
})
