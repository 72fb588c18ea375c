import type { RecordingScope } from '../../core/cluster/recordingScope'
import { bufferOf } from './decodeObject'
import { keyPrefixes, parseKeyText, textOfKey } from './parseKey'

/** Returns a predicate for the keys to record. Namespaces are parsed from keys under the Kubernetes prefixes. */
export function scopeFilter(
  scope: RecordingScope | null,
  kubernetesPrefixes: readonly string[],
): (key: Uint8Array) => boolean {
  if (scope === null) return () => true
  const prefixes = keyPrefixes(kubernetesPrefixes)
  const include = scope.include.map((prefix) => Buffer.from(prefix))
  const exclude = scope.exclude.map((prefix) => Buffer.from(prefix))
  const [namespaces, excludeNamespaces] = [new Set(scope.namespaces), new Set(scope.excludeNamespaces)]
  return (key) => {
    const bytes = bufferOf(key)
    const isUnder = (prefix: Buffer) => prefix.equals(bytes.subarray(0, prefix.length))
    if ((include.length > 0 && !include.some(isUnder)) || exclude.some(isUnder)) return false
    if (namespaces.size + excludeNamespaces.size === 0) return true
    const namespace = parseKeyText(textOfKey(key), prefixes)?.namespace ?? ''
    return (namespaces.size === 0 || namespaces.has(namespace)) && !excludeNamespaces.has(namespace)
  }
}
