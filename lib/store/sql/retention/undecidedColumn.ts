import type { RoutineClass } from '@/lib/contract'
import { json, mapped, optional } from '../engine/columns'

/** The cast is safe, because only a migration and `setUndecidedClasses` write this JSON. */
export const undecidedColumn = optional(mapped(json('undecided_classes'), (classes) => classes as RoutineClass[]))
