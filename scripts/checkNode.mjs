/**
 * Returns an error message if etcdscope does not run on this Node.js version, and null otherwise. This accepts more than
 * `engines` in package.json does: see docs/adr/0016-packaging.md.
 */
export function nodeVersionError(version = process.versions.node) {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  const runs = (major === 20 && minor >= 19) || (major === 22 && minor >= 12) || major >= 24
  return runs ? null : `Node.js ${version} is not supported. Install Node.js 22 (22.13 or later) or 24.`
}
