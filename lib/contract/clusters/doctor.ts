import { z } from 'zod'
import { time } from '../api/common'
import { recoveryStep } from './recovery'

const checkResult = z.object({
  id: z.string(),
  topic: z.enum(['Members', 'Settings', 'Storage', 'Security', 'Versions']),
  title: z.string(),
  status: z
    .enum(['failed', 'warning', 'unknown', 'passed'])
    .describe('`failed` means a risk of data loss or of an outage. `unknown` means that the check lacks data.'),
  details: z.array(z.string()).describe('What was measured. For `unknown`, which data is missing.'),
  why: z.string().describe('Why the check matters.'),
  fix: z.array(recoveryStep).describe('Empty unless the status is `failed` or `warning`.'),
  source: z.string().describe('The URL of the document that the check is based on.'),
})
export type CheckResult = z.infer<typeof checkResult>

const largest = z.array(z.object({ name: z.string(), value: z.number() }))

const etcdLoad = z.object({
  periodMs: z.number().describe('The length of the period that the rates describe.'),
  time: largest.describe('The seconds per second that one API server waited for etcd, by resource.'),
  listed: largest.describe('The objects per second that lists read from etcd, by resource.'),
  bytes: largest.describe('The estimated size of the stored objects, by resource.'),
  rejected: largest.describe('The requests per second that flow control rejected, by flow schema.'),
})
export type EtcdLoad = z.infer<typeof etcdLoad>

export const doctorReport = z.object({
  at: time,
  items: z.array(checkResult).describe('The worst result comes first. Checks that do not apply are left out.'),
  load: etcdLoad.nullable().describe("The ten largest of each list. Null without the API server's metrics."),
  notes: z.array(z.string()).describe('What could not be read, and why.'),
})
export type DoctorReport = z.infer<typeof doctorReport>
