import { accessSync, constants, statSync } from 'node:fs'
import { localPath } from '../../config/file/namedFile'
import { isCheckout } from '../../config/installation'
import { AppError, badRequest, systemErrorCode } from '../../core/errors'
import { option, sh } from '../../format/shellQuote'
import { command } from '../command'
import { connectionOptions, flagOfSetting, installationOf, wantedCluster } from '../connectionFlags'
import { browserOption, startService } from '../startService'
import { visibleText } from '../terminal/visibleText'

/** These flags select a context and say how to start, but do not describe a connection. */
const startFlags = new Set(['context', 'kubeconfig', 'no-open', 'no-serve'])

export const connect = command(
  {
    name: 'connect',
    summary: 'test a connection, save it and start recording',
    about:
      "With a kubeconfig context, it also uses etcd's metrics and log if the API server can reach them. " +
      'It starts the dashboard unless one is running with the same data directory. ' +
      'If ETCDSCOPE_CONFIG is set, it prints the lines to add to that file instead.',
    options: {
      ...connectionOptions,
      name: { value: 'NAME', help: 'name in the dashboard (default: from the context)' },
      'audit-log': {
        value: 'FILE',
        completes: 'file',
        help: "API server's audit log to follow, for the authors of changes",
      },
      'other-cluster': { help: 'confirm that the history of this name continues with another cluster' },
      'no-serve': { help: 'do not start the dashboard' },
      ...browserOption,
    },
    impliedBy: ['context', 'kubeconfig', 'endpoints'],
    examples: [
      { line: 'etcdscope --context prod', description: 'record a Kubernetes cluster' },
      {
        line: 'etcdscope connect --name db --endpoints 10.0.0.1:2379 --cacert ca.crt',
        description: 'record etcd directly',
      },
    ],
  },
  async (given, context) => {
    const { terminal, env: processEnv } = context
    const { connectCluster } = await import('../../runtime/connect/connectCluster')
    const { runningInstance } = await import('../../runtime/connect/runningInstance')
    const { readSaved, savedWithContext } = await import('../../runtime/connect/savedFile')
    const { dataDir, databaseUrl, env } = await installationOf(processEnv)
    if (given.endpoints !== undefined && !given.name && !given.context)
      throw badRequest('name', '--endpoints needs --name.')
    const wanted = await wantedCluster(given, env)
    if (given['audit-log'] !== undefined) wanted.audit = { logFile: auditLogPath(given['audit-log']) }
    const running = await runningInstance(dataDir)
    const configFile = running?.configFile ?? (env.ETCDSCOPE_CONFIG || null)
    const finish = async (summary: string, notes: readonly string[]) => {
      await terminal.write(`${summary}${running ? ` Open ${running.url}` : ''}\n`)
      for (const note of notes) terminal.note(visibleText(note))
      if (running !== null || given['no-serve']) return
      for (const note of await notesOnVariables(processEnv)) terminal.note(note)
      await startService(given, context)
    }
    // The short form is a daily start. It must work while the cluster is down, and must not undo an earlier --api-only.
    const isStart = context.isImplied && configFile === null && Object.keys(given).every((flag) => startFlags.has(flag))
    const saved = isStart ? savedWithContext(readSaved(dataDir), wanted.kubernetes) : undefined
    if (saved !== undefined) {
      const flags = (['kubeconfig', 'context'] as const).map((flag) =>
        given[flag] ? option(`--${flag}`, given[flag]) : [],
      )
      const program = isCheckout ? ['node', 'scripts/etcdscope.mjs'] : 'etcdscope'
      return finish(`Using the saved connection of ${saved.name}.`, [
        `To test it and look for new sources, run: ${sh`${program} connect ${flags}`}`,
      ])
    }
    if (env.ETCDSCOPE_INCLUDE && given.include === undefined)
      terminal.note('ETCDSCOPE_INCLUDE does not apply to this cluster. To record only some prefixes, use --include.')
    terminal.progress('Testing the connection')
    const { summary, notes, snippet } = await connectCluster(wanted, {
      name: given.name,
      dataDir,
      databaseUrl,
      otherCluster: given['other-cluster'],
      env,
      terminal,
      apiOnly: given['api-only'],
      isManaged: configFile !== null,
      taken: running?.fixedClusters ?? [],
      subjectOf: flagOfSetting,
      origin: 'flags',
    })
    terminal.progress(null)
    if (snippet === null) return finish(summary, notes)
    terminal.note(`The connection works. To record it, add this cluster to ${configFile}:`)
    await terminal.write(snippet)
    for (const note of notes) terminal.note(visibleText(note))
  },
)

/** A variable that was set for other work can replace the named cluster, or add another. */
async function notesOnVariables(env: NodeJS.ProcessEnv): Promise<string[]> {
  const { readSettings } = await import('../../runtime/readSettings')
  const { demo, clusters } = readSettings(env).settings
  if (demo) return ['ETCDSCOPE_DEMO is set, so only the demo is recorded. Unset it to record the cluster.']
  return clusters
    .filter(({ isSaved }) => !isSaved)
    .map(({ name }) => `Variables such as ETCDCTL_ENDPOINTS define the cluster ${name}, which is recorded too.`)
}

function auditLogPath(input: string): string {
  const path = localPath(input, process.cwd())
  const unusable = (why: string) => badRequest('audit-log', `--audit-log points to ${path}, which ${why}.`)
  try {
    accessSync(path, constants.R_OK)
  } catch (error) {
    throw unusable(`cannot be read (${systemErrorCode(error)}). It must be on this machine, and readable by this user`)
  }
  if (!statSync(path).isFile()) throw unusable('is not a file')
  return path
}

export const disconnect = command(
  {
    name: 'disconnect',
    summary: 'stop recording a cluster that connect saved, and keep its history',
    arguments: { name: { placeholder: 'NAME', help: 'name of the cluster', completes: 'cluster' } },
    examples: [{ line: 'etcdscope disconnect prod', description: 'archive the cluster named prod' }],
  },
  async ({ name }, { terminal, env }) => {
    const { readSaved, writeSaved } = await import('../../runtime/connect/savedFile')
    const { dataDir } = await installationOf(env)
    const names = readSaved(dataDir).map((one) => one.name)
    if (!names.includes(name)) {
      throw new AppError('NOT_FOUND', `${name} is not a saved cluster. Saved clusters: ${names.join(', ') || 'none'}.`)
    }
    writeSaved(dataDir, name, null)
    await terminal.write(`Disconnected from ${name}. Its history is kept.\n`)
  },
)
