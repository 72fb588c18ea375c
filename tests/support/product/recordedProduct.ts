import { execFile } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import { type Product, startProduct } from './product'

const projectDir = path.resolve(import.meta.dirname, '../../..')

/** Starts the built product with the demo, and imports the snapshot of a real Kubernetes cluster as `recorded`. */
export async function startRecordedProduct(): Promise<Product> {
  const product = await startProduct({ ETCDSCOPE_DEMO: '1' })
  try {
    await addRecordedCluster(product)
    return product
  } catch (error) {
    await product.dispose()
    throw error
  }
}

export const addRecordedCluster = (product: Product) =>
  importInto(product, 'import-snapshot', 'kubernetes/snapshot.db.gz', 'recorded')

/** Imports a second real cluster as `audited`, together with its audit log. */
export async function addAuditedCluster(product: Product): Promise<void> {
  await importInto(product, 'import-snapshot', 'audit/snapshot.db.gz', 'audited')
  await importInto(product, 'import-audit', 'audit/audit.log.gz', 'audited')
}

async function importInto(product: Product, command: string, file: string, cluster: string): Promise<void> {
  const program = path.join(projectDir, 'dist/etcdscope.js')
  const fixture = path.join(projectDir, 'tests/fixtures', file)
  await promisify(execFile)(process.execPath, [program, command, fixture, '--cluster', cluster], {
    env: { ...process.env, DATABASE_URL: product.databaseUrl },
  })
}
