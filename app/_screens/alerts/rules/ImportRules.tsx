'use client'

import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useRef } from 'react'
import { request } from '@/app/_client/api'
import { problemMessage } from '@/app/_client/apiProblem'
import { Button } from '@/app/_ui/Button'
import { describeImport, type RuleImportResult } from './describeImport'
import './rules.css'

/** Imports rules from an export or a configuration file. It previews the changes before it applies them. */
export function ImportRules() {
  const client = useQueryClient()
  const input = useRef<HTMLInputElement>(null)
  const check = useMutation({
    mutationFn: async (file: File) => {
      const yaml = await file.text()
      return { yaml, name: file.name, found: await importRules(yaml, true) }
    },
  })
  const save = useMutation({
    mutationFn: (yaml: string) => importRules(yaml, false),
    onSuccess: async () => {
      await client.invalidateQueries({ queryKey: ['alerts'] })
      check.reset()
    },
  })
  const { data, error } = check
  const failure = save.error ?? error
  return (
    <>
      <Button icon="upload" disabled={check.isPending} onClick={() => input.current?.click()}>
        Import
      </Button>
      <input
        ref={input}
        type="file"
        accept=".yml,.yaml,.json"
        aria-label="Rules file"
        hidden
        onChange={({ target }) => {
          const [file] = target.files ?? []
          // Clearing the input lets the user choose the same file again after editing it.
          target.value = ''
          save.reset()
          if (file !== undefined) check.mutate(file)
        }}
      />
      {(data !== undefined || failure !== null) && (
        <div className="import-note" role="status">
          <span>{failure !== null ? problemMessage(failure) : data && describeImport(data.name, data.found)}</span>
          {data !== undefined && failure === null && (
            <Button tone="ink" disabled={save.isPending} onClick={() => save.mutate(data.yaml)}>
              Apply
            </Button>
          )}
          <Button onClick={() => [check, save].forEach((one) => void one.reset())}>Close</Button>
        </div>
      )}
    </>
  )
}

const importRules = (yaml: string, isCheck: boolean): Promise<RuleImportResult> =>
  request('importAlertRules', { body: { yaml, check: isCheck } })
