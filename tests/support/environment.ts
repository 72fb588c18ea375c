import { realpathSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { installedEtcd } from './etcd/etcdBinaries.ts'

/** Adjusts the environment that every test and every process it starts inherits. */
export function prepareEnvironment(env: NodeJS.ProcessEnv): void {
  const [etcd] = installedEtcd().values()
  // The demo and the snapshot import look for etcd in PATH.
  if (etcd) env.PATH = `${path.dirname(etcd.etcd)}${path.delimiter}${env.PATH}`
  // A developer's shell may be set up for a real cluster or database. No test may reach either.
  for (const name of Object.keys(env)) {
    if (/^(ETCDCTL_|ETCD_(?!BIN$)|ETCDSCOPE_(?!TEST_)|OTEL_|PG[A-Z]+$|(DATABASE_URL|KUBECONFIG)$)/.test(name))
      delete env[name]
    // Tests give made-up host names to servers on loopback, which a proxy cannot reach.
    if (/^(https?|no)_proxy$/i.test(name)) delete env[name]
  }
  // On macOS the temporary folder is behind a symbolic link, so paths in messages would differ from the expected ones.
  env.TMPDIR = realpathSync(tmpdir())
  // Go programs such as the API server then collect garbage less often, which saves CPU. Long tests measure their memory.
  if (env.ETCDSCOPE_TEST_LONG !== '1') env.GOGC ??= '400'
}
