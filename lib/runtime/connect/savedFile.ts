import { existsSync, renameSync, writeFileSync } from 'node:fs'
import { isSeq, parseDocument } from 'yaml'
import { savedClustersPath } from '../../config/clusters/savedClusters'
import { readConfig } from '../../config/file/configFile'
import { readTextFile } from '../../config/file/namedFile'
import type { ConfigCluster } from '../../config/schema/clusterSchema'
import { prepareDataFolder } from '../dataFolder'

const textOf = (path: string) =>
  existsSync(path) ? readTextFile({ subject: 'The list of saved clusters', path }, '.') : 'clusters: []'

/** Returns the saved clusters as written, without reading the files that they name. */
export function readSaved(dataDir: string): readonly ConfigCluster[] {
  const path = savedClustersPath(dataDir)
  return readConfig(path, textOf(path)).content.clusters ?? []
}

/** Finds the cluster that is recorded through this context. Equal names in two kubeconfigs can be different clusters. */
export function savedWithContext(saved: readonly ConfigCluster[], wanted: ConfigCluster['kubernetes']) {
  return saved.find(
    ({ endpoints, kubernetes }) =>
      !endpoints &&
      kubernetes &&
      kubernetes.context === wanted?.context &&
      kubernetes.kubeconfig === wanted?.kubeconfig,
  )
}

/** Adds or replaces a cluster, or removes it if `entry` is null. Other entries and their comments are kept. */
export function writeSaved(dataDir: string, name: string, entry: ConfigCluster | null): void {
  prepareDataFolder(dataDir)
  const path = savedClustersPath(dataDir)
  const names = [...readSaved(dataDir).map((one) => one.name), name]
  const document = parseDocument(textOf(path))
  if (entry === null) document.deleteIn(['clusters', names.indexOf(name)])
  else document.setIn(['clusters', names.indexOf(name)], entry)
  const list = document.get('clusters')
  if (isSeq(list)) list.flow = false
  // The rename is atomic, so a running instance never reads half a file. The file can contain a password.
  writeFileSync(`${path}.${process.pid}`, String(document), { mode: 0o600 })
  renameSync(`${path}.${process.pid}`, path)
}
