/** A file format. It is detected from the first bytes, because file names are unreliable. */
export type SnapshotFormat =
  | { readonly kind: 'database' }
  | { readonly kind: 'archive'; readonly form: 'tar' | 'zip' }
  /** A single compressed file, which `program -dc` decompresses. */
  | { readonly kind: 'compressed'; readonly program: Unpacker }
  /** A recognized but unsupported format. `why` follows the file name in the error message. */
  | { readonly kind: 'refused'; readonly why: string }

export type Unpacker = 'gzip' | 'zstd' | 'xz' | 'bzip2' | 'lz4'

/** The number of bytes that format detection needs. */
export const headBytes = 1024

type Magic = readonly [offset: number, hex: string, format: SnapshotFormat]

const readable: readonly Magic[] = [
  // The magic number of a bbolt database, in both byte orders.
  [16, 'edda0ced', { kind: 'database' }],
  [16, 'ed0cdaed', { kind: 'database' }],
  [0, '1f8b', { kind: 'compressed', program: 'gzip' }],
  [0, '28b52ffd', { kind: 'compressed', program: 'zstd' }],
  // pzstd begins with a frame that other programs skip.
  [0, '502a4d18', { kind: 'compressed', program: 'zstd' }],
  [0, 'fd377a585a00', { kind: 'compressed', program: 'xz' }],
  [0, '425a68', { kind: 'compressed', program: 'bzip2' }],
  [0, '04224d18', { kind: 'compressed', program: 'lz4' }],
  [0, '504b0304', { kind: 'archive', form: 'zip' }],
  [257, textHex('ustar'), { kind: 'archive', form: 'tar' }],
]

const gnupg = 'is encrypted with GnuPG: decrypt it first with gpg -d'
const age = 'is encrypted with age: decrypt it first with age -d'

const refused: readonly Magic[] = (
  [
    ['1f9d', 'is packed with compress: unpack it first with gzip -d'],
    ['377abcaf271c', 'is a 7z archive: unpack it first with 7z x'],
    [textHex('Rar!'), 'is a RAR archive: unpack it first with unrar x'],
    [textHex('age-encryption.org/'), age],
    [textHex('-----BEGIN AGE'), age],
    [textHex('-----BEGIN PGP'), gnupg],
    // GnuPG with a passphrase, with RSA keys of 2048, 3072 and 4096 bits, and with Curve25519.
    ...['8c0d04', '85010c03', '85018c03', '85020c03', '845e03'].map((hex) => [hex, gnupg] as const),
    // The code that clears the table, and then the zero with which a database begins.
    [
      '0001',
      "seems to be compressed with Gardener's LZW, which only etcdbrctl reads. Use gzip or zlib for its backups",
    ],
    [textHex('[{"etcdEvent"'), 'is a delta snapshot of Gardener, which is not checked. Use the full snapshot'],
    [textHex('Salted__'), 'is encrypted with OpenSSL: decrypt it first with openssl enc -d'],
    [
      textHex('SQLite format 3'),
      'is a SQLite database, not an etcd snapshot. For k3s with SQLite, watch the cluster through its apiserver (ETCDSCOPE_KUBECONFIG)',
    ],
  ] as const
).map(([hex, why]) => [0, hex, { kind: 'refused', why }])

function textHex(text: string): string {
  return Buffer.from(text, 'latin1').toString('hex')
}

export function formatOf(head: Buffer): SnapshotFormat | null {
  const found = [...readable, ...refused].find(
    ([offset, hex]) => head.toString('hex', offset, offset + hex.length / 2) === hex,
  )
  if (found) return found[2]
  // Gardener's backups can use zlib, whose two-byte header is a multiple of 31. The gzip decoder also reads zlib.
  const isZlib = head[0] === 0x78 && head.length > 1 && head.readUInt16BE(0) % 31 === 0
  return isZlib ? { kind: 'compressed', program: 'gzip' } : null
}
