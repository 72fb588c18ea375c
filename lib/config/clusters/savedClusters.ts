import { join } from 'node:path'
import { badSetting } from '../badSetting'
import type { Environment } from '../environment'
import { readConfig } from '../file/configFile'
import { namedFileExists, readTextFile } from '../file/namedFile'
import type { ClusterSettings } from '../settings'
import { configClusters } from './configClusters'

/** The file in which `etcdscope connect` saves clusters. It has the `clusters` of a configuration file. */
export const savedClustersPath = (dataDir: string): string => join(dataDir, 'clusters.yaml')

/** Returns null if no cluster was ever saved. */
export function savedClusters(dataDir: string, env: Environment): ClusterSettings[] | null {
  const path = savedClustersPath(dataDir)
  if (!namedFileExists(path)) return null
  const config = readConfig(path, readTextFile({ subject: 'The list of saved clusters', path }, dataDir))
  const other = Object.keys(config.content).find((key) => key !== 'clusters')
  if (other !== undefined) {
    const at = config.where([other])
    throw badSetting(at, `${at} applies only in a configuration file. Set ETCDSCOPE_CONFIG to use this file as one.`)
  }
  return configClusters(config, { env, folder: dataDir, isSaved: true })
}
