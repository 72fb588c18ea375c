/** The UI and the CLI share their number and time formats through lib/format. */
export * from '@/lib/format/units'
