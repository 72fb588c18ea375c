import { createHash } from 'node:crypto'
import type { InputOf } from '../../../contract'
import { withGrouping } from '../../../history/changes/grouping'
import { ifAllowed } from '../../../history/common/ifAllowed'
import { snapshotOf } from '../../../history/common/recordedSnapshot'
import type { Scope } from '../../../history/common/scope'
import { prepareExport } from '../../evidence/exportChanges'
import type { Totals } from '../../evidence/formats'
import { zipArchive } from '../../evidence/zipArchive'
import { verify } from '../../record/verify'
import type { Export } from '../../restore/exportSource'
import { AuthorTally } from './authorTally'
import { coverSheetPage } from './coverSheetPage'
import { OperationStream } from './operationStream'
import { readRecording } from './readRecording'

/**
 * An archive with an export of changes and its cover sheet. The sheet is counted from the file's own rows while they are
 * written. A second request could differ from the first, because the period moves and authors arrive late.
 */
export async function exportWithCoverSheet(scope: Scope, input: InputOf<'coverSheet'>): Promise<Export<Uint8Array>> {
  const { cluster, period, header, open } = await prepareExport(scope, input)
  const recording = await readRecording(scope, cluster, period)
  const settings = snapshotOf(cluster, scope.nowMs)?.document
  const marked = settings?.corrections?.automation ?? []
  const tally = new AuthorTally(settings ?? {})
  const operations = new OperationStream((operation) => tally.add(operation))
  const ended = Promise.withResolvers<Totals>()
  const exported = open({
    onChanges: async (changes) => operations.add(await withGrouping(scope, cluster, changes)),
    onEnd: ended.resolve,
  })
  const hash = createHash('sha256')
  let bytes = 0

  async function* rows() {
    for await (const piece of exported.pieces) {
      hash.update(piece)
      bytes += Buffer.byteLength(piece)
      yield piece
    }
  }

  async function* sheet() {
    const totals = await ended.promise
    operations.end()
    // It runs after the export, so that it covers every change in the file.
    const head = header.chainHead ?? undefined
    const verification = await ifAllowed(verify(scope, { cluster: cluster.name, head, to: 'now' }))
    const file = { name: exported.fileName, bytes, sha256: hash.digest('hex') }
    yield coverSheetPage({
      header,
      totals,
      file,
      recording,
      verification,
      tally,
      marked,
      externalUrl: scope.externalUrl,
    })
  }

  const stem = exported.fileName.replace(/\.\w+$/, '')
  const files = [
    { name: exported.fileName, pieces: rows() },
    { name: `${stem}-cover-sheet.html`, pieces: sheet() },
  ]
  return { fileName: `${stem}.zip`, mediaType: 'application/zip', pieces: zipArchive(files, scope.nowMs) }
}
