import { presetNames } from '../../contract/history/presets'
import { badRequest } from '../../core/errors'
import { chosenCluster, clusterOption } from '../chosenCluster'
import { sourceCommand } from '../queryCommand'
import { writeDownload } from '../terminal/writeDownload'
import { epochOption, parseTimeOption } from '../timeOptions'
import { withProgress } from '../withProgress'
import { changeFilterOptions, defaultSignificances } from './changes'

export const exportChanges = sourceCommand(
  {
    name: 'export-changes',
    summary: 'export matching changes as CSV or NDJSON',
    about:
      'Writes every matching change to standard output, with its author and the old and new values of its fields. ' +
      'The first rows state the filters, gaps and chain head. The last row has the number of changes.',
    arguments: { prefix: { placeholder: 'PREFIX', help: 'filter by key prefix', optional: true, completes: 'key' } },
    options: {
      format: { value: 'FORMAT', choices: ['csv', 'ndjson'], help: 'csv (default) or ndjson' },
      'cover-sheet': {
        help: 'write a ZIP archive with the file and a cover sheet for an auditor, which verifies the history',
      },
      preset: { value: 'NAMES', isList: true, help: `comma-separated presets: ${presetNames.join(', ')}` },
      all: { short: 'a', help: 'include status updates, heartbeats and other routine work' },
      from: { value: 'TIME', help: 'start time, such as 7d, yesterday or 2026-01-31 14:00' },
      after: { value: 'POSITION', help: 'continue an earlier export from its position, or "start" for the first' },
      'from-revision': { value: 'REV', help: 'first revision' },
      ...epochOption,
      to: { value: 'TIME', help: 'end time (a date includes that day)' },
      ...changeFilterOptions,
      ...clusterOption,
    },
    examples: [
      {
        line: 'etcdscope export-changes --preset rbac --from 7d > rbac.csv',
        description: 'export a week of RBAC changes',
      },
      {
        line: 'etcdscope export-changes --people --from 30d --cover-sheet > changes.zip',
        description: 'export a month of changes by people, with a cover sheet',
      },
    ],
  },
  async (values, { source, terminal, abort }) => {
    const { prefix, preset, namespace, resource, manager, user, op, search, format } = values
    const hasCoverSheet = values['cover-sheet']
    if (hasCoverSheet && terminal.columns !== null)
      throw badRequest('--cover-sheet', '--cover-sheet writes a ZIP archive. Add > changes.zip to save it.')
    const isUnfiltered = [prefix, preset, search].every((filter) => filter === undefined)
    const { name, epoch } = await chosenCluster(source, values.cluster)
    const fromRevision = values['from-revision']
    const chunks = source.download(hasCoverSheet ? 'coverSheet' : 'exportChanges', {
      cluster: name,
      ...(fromRevision !== undefined && { fromRevision, epoch: values.epoch ?? epoch }),
      prefix,
      preset,
      namespace,
      resource,
      manager,
      user,
      author: values.author,
      people: values.people ? 'true' : undefined,
      op,
      format,
      after: values.after,
      q: search,
      significance: isUnfiltered && !values.all ? defaultSignificances(values.people) : undefined,
      from: parseTimeOption(values.from, 'from'),
      to: parseTimeOption(values.to, 'to'),
    })
    let [done, written] = ['', '0 B written']
    const progress = (line: string | null) => {
      written = line ?? written
      // On a screen, the rows themselves show the progress.
      if (terminal.columns === null) terminal.progress(line && `${done}${line}`)
    }
    const show = (percent: number) => {
      done = `${percent}%, `
      progress(written)
    }
    const write = () =>
      withProgress(source, { cluster: name, task: 'exportChanges' }, show, () =>
        writeDownload(chunks, { ...terminal, progress }, abort.signal),
      )
    if (!hasCoverSheet) return write()
    const showCheck = (percent: number) => terminal.progress(`Checking ${name} … ${percent}%`)
    await withProgress(source, { cluster: name, task: 'verify' }, showCheck, write)
  },
)
