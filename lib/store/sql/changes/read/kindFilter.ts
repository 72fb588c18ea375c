import { type AuthorFilter, compileAuthorFilter, isInFirstRead, isInPeriods } from '@/lib/contract/history/authors'
import { routineMarks } from '@/lib/contract/history/kindIds'
import { typeOfRoutineMark } from '@/lib/contract/history/routine'
import { foldCase } from '@/lib/core/text/foldCase'
import { type Kind, markBits, opOf, originOf, significanceOf } from '../../../block/kinds'
import { codeOf, fromCode, opCodes, originCodes, significanceCodes } from '../../../codes'
import type { ChangeFilter } from '../../../store'
import { createAuthorWordReader, namesInWord } from '../../audit/authorWords'
import { isEditSql } from '../../retention/horizons'
import type { BlockContent } from '../blocks/buildBlock'
import type { ReadParts } from '../changeColumns'
import { bitsOf } from '../markColumns'

/** The part of a filter that the kind of a change decides. Lists, counts, exports and the feed all use it. */

export type KindTest = (kind: Readonly<Kind>) => boolean

/** A filter for people judges a change without a user by these two facts. A *situation* is a combination of them. */
const IS_AUDITED = 1
const IS_FIRST_READ = 2
const situations = [0, 1, 2, 3]
const always = 0b1111

export type KindFilter = ReturnType<typeof compileKindFilter>

/** A test of IDs that runs once for each. */
function remembered(test: (id: number) => number): (id: number) => number {
  const results = new Map<number, number>()
  return (id) => results.getOrInsertComputed(id, test)
}

const codeMask = <T extends string>(codes: readonly T[], wanted: readonly T[] | undefined) =>
  wanted?.length ? wanted.reduce((mask, one) => mask | (1 << codeOf(codes, one)), 0) : -1

export function compileKindFilter(
  { statements, labels }: Pick<ReadParts, 'statements' | 'labels'>,
  filter: ChangeFilter,
) {
  const wordOf = createAuthorWordReader(statements)
  const labelOf = (id: number) => labels.textOf(id || null)
  const idsOf = (texts: readonly string[] | undefined) =>
    texts?.length ? new Set(labels.idsOf(texts.filter((one) => one !== ''))) : null

  function userHas(text: string): KindTest {
    // Users type a service account as it is shown, with a slash.
    const searched = foldCase(text).replaceAll('/', ' ')
    const has = remembered((id) => {
      const spellings = `${wordOf(id)}\n${wordOf(id).replaceAll(':', ' ')}`
      return Number(foldCase(spellings).replaceAll('/', ' ').includes(searched))
    })
    return ({ whoId }) => whoId > 0 && has(whoId) === 1
  }

  function labelHas(text: string): (id: number) => boolean {
    const searched = foldCase(text)
    const has = remembered((id) => Number(foldCase(labelOf(id) ?? '').includes(searched)))
    return (id) => id > 0 && has(id) === 1
  }

  function authorHas(text: string): KindTest {
    const ofUser = userHas(text)
    const ofManager = labelHas(text)
    return (kind) => ofManager(kind.managerId) || ofUser(kind)
  }

  /** Returns a bit for each situation in which the filter keeps a kind. */
  function authorVerdicts(by: AuthorFilter): (kind: Readonly<Kind>) => number {
    const { keepsUser, keepsUnknown } = compileAuthorFilter(by)
    const ofUser = remembered((id) =>
      namesInWord(wordOf(id)).some(({ user, actingAs }) => keepsUser({ user, actingAs: actingAs || null }))
        ? always
        : 0,
    )
    const [leasesId] = labels.idsOf(['leases'])
    // The argument is the field manager, a bit for Leases, and six bits of the code.
    const ofUnknown = remembered((packed) => {
      const change = {
        manager: labelOf(Math.floor(packed / 128)),
        resource: packed & 64 ? 'leases' : null,
        op: fromCode(opCodes, opOf(packed)),
        significance: fromCode(significanceCodes, significanceOf(packed)),
        origin: fromCode(originCodes, originOf(packed)),
      }
      const keepsIn = (one: number) =>
        keepsUnknown(change, { hasAuditLog: (one & IS_AUDITED) > 0, isFirstRead: (one & IS_FIRST_READ) > 0 })
      return situations.reduce((verdicts, one) => verdicts | (Number(keepsIn(one)) << one), 0)
    })
    return ({ whoId, managerId, resourceId, code }) =>
      whoId > 0 ? ofUser(whoId) : ofUnknown(managerId * 128 + (resourceId === leasesId ? 64 : 0) + (code & 63))
  }

  const { by, routine, significances = [], orUnnamedWriter } = filter
  const resources = idsOf(filter.resources) ?? (orUnnamedWriter ? new Set<number>() : null)
  const notResources = idsOf(filter.notResources)
  const namespaces = idsOf(filter.namespaces)
  const managers = idsOf(filter.managers)
  const ops = codeMask(opCodes, filter.ops)
  const types = codeMask(significanceCodes, significances)
  const origins = codeMask(originCodes, filter.origin && [filter.origin])
  const mark = filter.mark === undefined ? 0 : bitsOf([filter.mark]) & markBits
  const user = filter.user === undefined ? null : userHas(filter.user)
  const author = filter.author === undefined ? null : authorHas(filter.author)
  const ofAuthor = by === undefined ? () => always : authorVerdicts(by)
  const routineBits = routine ? bitsOf(routineMarks.filter((one) => significances.includes(typeOfRoutineMark(one)))) : 0
  const ofRoutine = routine === undefined || routine === 'all' ? null : authorVerdicts(routine)
  const otherAccount = bitsOf(['by-other-account']) & markBits
  const update = codeOf(opCodes, 'update')

  /** Returns a bit for each situation in which a change of this kind matches. */
  function verdictsOf(kind: Readonly<Kind>): number {
    const { code, marks, resourceId, managerId } = kind
    const isOfType = ((types >> significanceOf(code)) & 1) === 1
    if (!isOfType && (marks & routineBits) === 0) return 0
    if (((ops >> opOf(code)) & (origins >> originOf(code)) & 1) === 0 || (marks & mark) !== mark) return 0
    const isUnnamed = orUnnamedWriter && managerId === 0 && opOf(code) === update
    if ((resources?.has(resourceId) === false && !isUnnamed) || notResources?.has(resourceId)) return 0
    if (namespaces?.has(kind.namespaceId) === false || managers?.has(managerId) === false) return 0
    if (user?.(kind) === false || author?.(kind) === false) return 0
    if (isOfType || ofRoutine === null) return ofAuthor(kind)
    return (kind.whoId > 0 ? ofRoutine(kind) : 0) | (marks & otherAccount ? ofAuthor(kind) : 0)
  }

  /** Reading a change costs far more than passing over it in SQL. These terms leave out only what fails the test. */
  function narrowing() {
    const { inLiterals } = statements.dialect
    const among = (column: string, ids: Iterable<number> | null) => (ids ? `AND ${column} ${inLiterals([...ids])}` : '')
    const codesIn = (codes: readonly string[], mask: number) =>
      mask === -1 ? null : codes.keys().filter((code) => (mask >> code) & 1)
    const isEdit = types === codeMask(significanceCodes, significances.filter(isEditType)) && types !== -1
    const terms = [
      types === -1
        ? ''
        : `AND ((c.marks & ${routineBits}) <> 0 OR true ${among('c.significance', codesIn(significanceCodes, types))})`,
      isEdit && routineBits === 0 ? `AND ${isEditSql('c')}` : '',
      among('c.op', codesIn(opCodes, ops)),
      among('c.manager_id', managers),
      filter.mark === undefined ? '' : `AND (c.marks & ${bitsOf([filter.mark])}) <> 0`,
      // The sums keep the planner from starting with the keys.
      among('k.resource_id + 0', orUnnamedWriter ? null : resources),
      among('k.namespace_id + 0', namespaces),
    ]
    return {
      only: { sql: terms.join(' '), values: [] },
      index: isEdit && routineBits === 0 ? 'change_meant' : undefined,
    }
  }

  const people = by?.people ? by : null
  const hasAuthors = [user, author, by, ofRoutine].some(Boolean)
  return {
    verdictsOf,
    authorHas,
    labelHas,
    wordOf,
    /** Whether it requires a label that was never stored. */
    isImpossible: [orUnnamedWriter ? null : resources, namespaces, managers].some((ids) => ids?.size === 0),
    /** Whether it tells the changes of one key apart. */
    isSelective: hasAuthors || managers !== null || mark !== 0 || (ops & types & origins) !== -1,
    content: { ...narrowing(), withAuthors: hasAuthors } satisfies BlockContent,
    situationOf: (epoch: number, revision: bigint, atMs: number): number =>
      people === null
        ? 0
        : (isInPeriods(people.audited, atMs) ? IS_AUDITED : 0) |
          (isInFirstRead(people.firstReads, { epoch, revision }) ? IS_FIRST_READ : 0),
    /** The times at which the situation can change, in order. */
    turningMs: people?.audited.flatMap(({ fromMs, toMs }) => [fromMs, toMs + 1]) ?? [],
    /** The revisions at which it can. */
    turningRevisions: people?.firstReads.map(({ through }) => through + 1n) ?? [],
  }
}

const isEditType = (significance: string) => significance === 'spec' || significance === 'metadata'
