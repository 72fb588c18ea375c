import type { RepairOutcome } from './kindIds'

const outcomeTexts: Readonly<Record<RepairOutcome, string>> = {
  gap: 'were damaged, and what they lack is a gap',
  fetched: 'were damaged, and what they lacked was fetched from etcd again',
  rewound: 'were stored only in part, and were discarded so that recording could resume before them',
}

interface Repaired {
  readonly epoch: number
  readonly fromRevision: string
  readonly toRevision: string
  readonly outcome: RepairOutcome
}

/** Continues a sentence that starts with "Revisions". */
export const repairedText = ({ epoch, fromRevision, toRevision, outcome }: Repaired): string =>
  `${fromRevision} to ${toRevision} of epoch ${epoch} ${outcomeTexts[outcome]}`
