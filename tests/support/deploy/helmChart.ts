import { execFile } from 'node:child_process'
import path from 'node:path'
import { parseAllDocuments } from 'yaml'
import { program } from '../processes/programs'
import type { Manifest } from './kubernetesManifests'

export const chart = path.resolve(import.meta.dirname, '../../../deploy/helm/etcdscope')

/** Runs Helm with `values` as a values file. Rejects on errors and on warnings, such as Pod Security violations. */
export function helm(args: readonly string[], values?: object, kubeconfig = '/dev/null'): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(
      program('helm'),
      [...args, ...(values === undefined ? [] : ['--values=-'])],
      { env: { ...process.env, KUBECONFIG: kubeconfig } },
      (error, stdout, stderr) =>
        error === null && stderr === '' ? resolve(stdout) : reject(new Error(stderr || stdout, { cause: error })),
    )
    child.stdin?.end(values && JSON.stringify(values))
  })
}

export async function renderChart(values: object = {}): Promise<Manifest[]> {
  const text = await helm(['template', 'etcdscope', chart, '--namespace=etcdscope'], values)
  return parseAllDocuments(text).map((document) => document.toJS() as Manifest)
}
