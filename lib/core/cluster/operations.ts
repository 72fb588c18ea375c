/** Decides which writes form one operation. Every screen, message and rollback uses this rule (ADR 0260). */

/** The longest pause between two writes of one operation. A drain waits for disruption budgets. */
export const operationPauseMs = {
  transaction: 0,
  helm: 3_600_000,
  sync: 30_000,
  command: 1_000,
  drain: 1_800_000,
  renewal: 3_600_000,
}
export type OperationTool = keyof typeof operationPauseMs

/** The waves of a sync wait for each other's health. That pause is safe if the sync is known, and not only its Application. */
const wavePauseMs = 600_000

export const pauseMsOf = ({ tool, sync }: Pick<OperationWrite, 'tool' | 'sync'>): number =>
  sync ? wavePauseMs : operationPauseMs[tool]

export interface OperationWrite {
  /** Equal for writes by one author with one client, for one release or application, or for one revision of etcd. */
  readonly writer: string
  readonly tool: OperationTool
  readonly atMs: number
  readonly key: string
  readonly isCreation: boolean
  readonly isHook?: boolean | undefined
  /** Set if `writer` names one sync. */
  readonly sync?: object | undefined
}

/** Splits items, oldest first, into operations. An item for which `writeOf` returns null is left out. */
export function splitIntoOperations<T>(items: readonly T[], writeOf: (item: T) => OperationWrite | null): T[][] {
  const operations: T[][] = []
  const open = new Map<string, { items: T[]; keys: Set<string>; lastMs: number }>()
  for (const item of items) {
    const write = writeOf(item)
    if (write === null) continue
    const { writer, tool, atMs, key } = write
    // A command or a sync writes each object once. Helm can write one again, but creates it once. A hook is deleted and
    // created again, and an eviction writes a Pod several times.
    const isOnce = !write.isHook && (tool === 'command' || tool === 'sync' || write.isCreation)
    let operation = open.get(writer)
    if (
      operation === undefined ||
      (isOnce && operation.keys.has(key)) ||
      Math.abs(atMs - operation.lastMs) > pauseMsOf(write)
    ) {
      operation = { items: [], keys: new Set(), lastMs: atMs }
      open.set(writer, operation)
      operations.push(operation.items)
    }
    operation.items.push(item)
    operation.lastMs = atMs
    if (isOnce) operation.keys.add(key)
  }
  return operations
}
