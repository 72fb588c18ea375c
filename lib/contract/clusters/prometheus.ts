import { z } from 'zod'
import { time } from '../api/common'

export const prometheusStatus = z.object({
  url: z.string(),
  error: z.string().nullable().describe('Why Prometheus cannot be read at present.'),
  backfill: z.object({
    from: time.describe('How far back the backfill reads.'),
    to: time.describe('When Prometheus was first used for this cluster.'),
    reached: time.describe('The backfill reads the newest data first, and is complete when this equals `from`.'),
    oldestSample: time.nullable().describe('The oldest sample that was found. Null if none was.'),
  }),
  recordedSince: time.describe("Start of etcdscope's own recording. Alert rules ignore earlier data."),
  members: z
    .array(
      z.object({
        id: z.string(),
        name: z.string(),
        instance: z.string().describe("The member's `instance` label in Prometheus."),
        host: z.string().nullable().describe("The `instance` label of the host's node_exporter, if one was found."),
        isScraped: z.boolean().describe('False if etcdscope cannot scrape the member and uses Prometheus instead.'),
      }),
    )
    .describe('The members of which Prometheus has recent samples.'),
})
export type PrometheusStatus = z.infer<typeof prometheusStatus>

/** What the collector needs to resume reading after a restart. */
export const prometheusCursor = z.object({
  /** The URL, tenant and labels that were read. Reading starts again if they change. */
  source: z.string(),
  /** The period that has been read. It grows in both directions from `startedMs`. */
  fromMs: z.number(),
  toMs: z.number(),
  startedMs: z.number(),
  /** How far each member and host has been read. `toMs` waits for the slowest of them. */
  copiedMs: z.record(z.string(), z.number()).optional(),
  oldestSampleMs: z.number().nullable(),
  /** The newest successful scrape of any member, when etcdscope first read it, and the members at that time. */
  newest: z.object({ scrapedMs: z.number(), readMs: z.number(), members: z.array(z.string()) }).optional(),
  /** The members that Prometheus has scraped, if it is the only source of members. */
  members: z.array(z.object({ id: z.string(), name: z.string(), isUnobserved: z.boolean() })).optional(),
  /** The times of the earliest member state and member metric that were stored before the backfill. */
  firstStateMs: z.number(),
  firstMetricMs: z.number(),
})
export type PrometheusCursor = z.infer<typeof prometheusCursor>
