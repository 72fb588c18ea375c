/** Returns an error message if this Node.js version is outside `engines` in package.json, and null otherwise. */
export function nodeVersionError(version = process.versions.node) {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  const runs = (major === 20 && minor >= 19) || (major === 22 && minor >= 12) || major >= 24
  return runs ? null : `Node.js ${version} is not supported. Install Node.js 20.19+, 22.12+ or 24+.`
}
