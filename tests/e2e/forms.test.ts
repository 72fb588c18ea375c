// @module-tag etcd
// @module-tag browser

import { globSync, readFileSync, writeFileSync } from 'node:fs'
import type { Locator, Page, Route } from 'playwright-core'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { startHttpReceiver } from '../support/alerts/httpReceiver'
import { seriousFindings } from '../support/browser/axe'
import { launchBrowser } from '../support/browser/browser'
import { fieldIn, password, type SavingForm, type Site, savingForms } from '../support/browser/savingForms'
import { type EtcdCluster, startEtcd } from '../support/etcd/etcdServer'
import { type Product, startProduct } from '../support/product/product'
import { until } from '../support/until'

let etcd: EtcdCluster
let product: Product
let page: Page
let count = 0
const cleanups: (() => unknown)[] = []

async function api(route: string, method = 'GET', data?: object) {
  const path = route.includes('{cluster}') ? route.replace('{cluster}', await clusterName()) : route
  const headers = { origin: product.address }
  const response = await page.request.fetch(`${product.address}/api/v1/${path}`, { method, data, headers })
  expect(response.ok(), await response.text()).toBe(true)
  return response.json()
}
const clusterName = async () => (await api('clusters')).items[0].name
/** A form can still be navigating after its save, which interrupts the first attempt. */
const open = (path: string) =>
  until(path, async () =>
    page.goto(new URL(path, `${product.address}/c/${await clusterName()}/`).href).catch(() => null),
  )
const site = (): Site => ({ page, api, open })
const formOf = (label: string) => page.getByRole('form', { name: label, exact: true })
const submitOf = (name: string) => page.getByRole('button', { name, exact: true }).and(page.locator('[type=submit]'))
const textsIn = (form: Locator) =>
  form.locator('input:not([type=checkbox]), textarea').evaluateAll((all) => all.map(({ value }) => value))
/** Both clicks arrive before the next render, as in a busy browser. */
const clickTwice = (button: Locator) =>
  button.evaluate((element: HTMLElement) => {
    element.click()
    element.click()
  })
const confirm = (name: string) => page.getByRole('alertdialog').getByRole('button', { name }).click()

/** Returns the number of writes that `action` sends. `handle` gets each of them. */
async function writesOf(route: RegExp, action: () => Promise<unknown>, handle = (one: Route) => one.fallback()) {
  let writes = 0
  await page.route(route, (one) => {
    if (one.request().method() === 'GET') return one.fallback()
    writes++
    return handle(one)
  })
  await action()
  await page.unroute(route)
  return writes
}
const answerTo = (route: RegExp) =>
  page.waitForResponse((response) => route.test(response.url()) && response.request().method() !== 'GET')
const serverError = (one: Route) => one.fulfill({ status: 500, body: '' })

beforeAll(async () => {
  etcd = await startEtcd({ version: '3.5', members: 1 })
  cleanups.push(etcd.stop)
  await etcd.etcdctl('put', '/config/db', 'a')
  // An empty list of saved clusters starts no demo.
  writeFileSync(`${etcd.folder}/clusters.yaml`, 'clusters: []')
  product = await startProduct({ ETCDSCOPE_SIGN_IN: '1', DATABASE_URL: `file:${etcd.folder}/etcdscope.db` })
  cleanups.push(product.dispose)
  const browser = await launchBrowser()
  cleanups.push(() => browser.close())
  page = await browser.newPage({ viewport: { width: 1440, height: 900 } })
}, 120_000)
afterEach(() => page.unrouteAll({ behavior: 'ignoreErrors' }))
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup()
})

it('lists every form', () => {
  const sources = globSync('app/**/*.tsx').map((file) => [file, readFileSync(file, 'utf8')])
  const labels = sources.flatMap(([, text]) => [...text.matchAll(/<Form\s+form=\{form\}\s+label="(.+?)"/g)])
  const own = ['First sign-in', 'Sign in', 'Retention', 'Connection']
  expect(labels.map(([, label]) => label).sort()).toEqual([...Object.keys(savingForms), ...own].sort())
  // Any other form only changes what the page shows.
  const writing = sources.filter(([, text]) => /<form\b/.test(text) && /\b(write|useAction|useMutation)\(/.test(text))
  expect(writing.map(([file]) => file)).toEqual([])
})

it('signs in once, with a link and with a password', async () => {
  const link = await until('the link', () => /http\S+#link=\S+/.exec(product.output.join('\n'))?.[0] ?? null)
  for (const [label, url, field] of [
    ['First sign-in', link, 'New password'],
    ['Sign in', `${product.address}/sign-in`, 'Password'],
  ]) {
    await page.context().clearCookies()
    await page.goto(url)
    await fieldIn(formOf(label), 'Name').fill('ada')
    await fieldIn(formOf(label), field).fill('short')
    await submitOf('Sign in').click()
    await page.locator('.form-error').waitFor()
    await fieldIn(formOf(label), field).fill(password)
    const signIn = async () => {
      await clickTwice(submitOf('Sign in'))
      await formOf(label).waitFor({ state: 'detached' })
    }
    expect(await writesOf(/\/session(\/link)?$/, signIn)).toBe(1)
  }
  await page.goto(`${product.address}/clusters`)
  await fieldIn(formOf('Connection test'), 'Endpoints').fill(etcd.endpoints[0])
  await submitOf('Test connection').click()
  await page.getByLabel('Cluster name').fill('prod')
  await clickTwice(page.getByRole('button', { name: 'Record this cluster' }))
  await page.waitForURL(/prod\/overview/)
  await until('a healthy member', async () => (await api('clusters/prod')).quorum.healthy === 1)
  await etcd.members[0].kill()
  await until('an incident', async () => (await api('clusters/prod/incidents')).items[0])
  await etcd.members[0].start()
}, 240_000)

async function filled(label: string, { field, others, textOf = (text) => text, ...form }: SavingForm, opens = true) {
  if (opens) await form.open(site())
  const text = textOf(`item-${++count}`)
  for (const [name, value] of Object.entries({ ...others, [field]: text }))
    await fieldIn(formOf(label), name).fill(value)
  return text
}

it.each(Object.entries(savingForms))('%s saves what it shows, once', { timeout: 180_000 }, async (label, one) => {
  const { route, field, stored, edit } = one
  const [form, submit] = [formOf(label), submitOf(one.button)]
  const copiesOf = async (text: string) => (await stored?.(site()))?.filter((found) => found === text).length ?? 1
  const saved = async (action: () => Promise<unknown>) => {
    const [response] = await Promise.all([answerTo(route), action()])
    expect(response.ok()).toBe(true)
  }

  await one.open(site())
  await fieldIn(form, field).waitFor()
  const empty = await textsIn(form)
  for (const [name, wrong] of Object.entries(one.invalid)) {
    const text = await filled(label, one, false)
    const input = fieldIn(form, name)
    const before = await input.inputValue()
    await input.fill(wrong)
    await submit.click()
    await expect
      .poll(() => input.evaluate((element) => element === document.activeElement), { message: name })
      .toBe(true)
    const native = await input.evaluate((element: HTMLInputElement) => element.validationMessage)
    expect(native || (await form.locator('.form-wrong').first().innerText()), name).not.toBe('')
    if (stored) expect(await copiesOf(text), name).toBe(0)
    await input.fill(before)
  }
  const discard = page.getByRole('button', { name: 'Discard', exact: true })
  if ((await discard.count()) > 0) {
    for (const [name, wrong] of Object.entries(one.invalid)) await fieldIn(form, name).fill(wrong)
    await discard.click()
    expect(await textsIn(form)).toEqual(empty)
  }

  // A failure keeps the input. The keyboard alone then saves it, with Enter held down.
  let text = await filled(label, one, false)
  const typed = await textsIn(form)
  const fail = async () => {
    await submit.click()
    await page.getByRole('alert').getByText('500').waitFor()
  }
  await writesOf(route, fail, serverError)
  expect(await textsIn(form)).toEqual(typed)
  await submit.focus()
  await saved(async () => {
    for (let repeat = 0; repeat < 5; repeat++) await page.keyboard.down('Enter')
    await page.keyboard.up('Enter')
  })
  expect(await copiesOf(text)).toBe(1)

  text = await filled(label, one)
  expect(await writesOf(route, () => saved(() => clickTwice(submit)))).toBe(1)
  expect(await copiesOf(text)).toBe(1)
  if (stored === undefined) return

  text = await filled(label, one)
  const lose = async () => {
    await submit.click()
    await page.locator('.form-error').waitFor()
  }
  // The page must not learn of the write in another way, such as by losing its renamed cluster.
  const reads = /\/api\/v1\/(clusters|alerts)(\?.*|\/[^/]*(\/connection)?)?$/
  await page.route(reads, () => undefined)
  await writesOf(route, lose, (request) => request.fetch().then(() => request.abort()))
  await saved(() => submit.click())
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  expect(await copiesOf(text)).toBe(1)
  if (edit === undefined) return

  const item = (await api(edit.list)).items.find((found) => found[edit.name] === text)
  await open(edit.path(item.id))
  await expect.poll(() => fieldIn(form, field).inputValue()).toBe(text)
  const save = submitOf(edit.button ?? 'Save')
  for (const choice of ['discard', 'replace']) {
    const theirs = `${text}-${choice}`
    await fieldIn(form, field).fill(`${theirs}-mine`)
    await api(`${edit.list}/${item.id}`, 'PUT', { ...edit.bodyOf(item), [edit.name]: theirs })
    await save.click()
    await page.getByText('Someone else has saved this').waitFor()
    await Promise.all([page.waitForResponse(new RegExp(`/${edit.list}`)), save.click()])
    await page.getByRole('button', { name: 'Replace', exact: true }).waitFor()
    expect(await copiesOf(theirs)).toBe(1)
    if (choice === 'discard') await discard.click()
    if (choice === 'discard') await expect.poll(() => fieldIn(form, field).inputValue()).toBe(theirs)
  }
  await page.getByRole('button', { name: 'Replace', exact: true }).click()
  await saved(() => confirm('Replace'))
  expect(await copiesOf(`${text}-replace-mine`)).toBe(1)
  // A silence's form closes instead, and the list shows it.
  await page.getByText(label === 'Silence' ? `${text}-replace-mine` : 'Saved.', { exact: true }).waitFor()
})

it('saves a retention policy once, and notices the save of someone else', async () => {
  await open('settings')
  const choose = async (option: string) => {
    await page.getByRole('combobox', { name: 'Maximum database size' }).click()
    await page.getByRole('option', { name: option, exact: true }).click()
  }
  const { policy } = await api('clusters/{cluster}/retention')
  await choose('50 GiB')
  await api('clusters/{cluster}/retention', 'PUT', { ...policy, maxDatabaseBytes: 2 ** 34 })
  await submitOf('Save').click()
  await page.getByText('Someone else has saved this').waitFor()
  await page.getByRole('button', { name: 'Discard' }).click()
  await page.getByRole('combobox', { name: 'Maximum database size' }).getByText('16 GiB').waitFor()
  await choose('50 GiB')
  const save = async () => {
    await clickTwice(submitOf('Save'))
    await page.getByText('Saved.', { exact: true }).waitFor()
  }
  expect(await writesOf(/\/retention$/, save)).toBe(1)
  expect((await api('clusters/{cluster}/retention')).policy).toEqual({ ...policy, maxDatabaseBytes: 50 * 2 ** 30 })
})

it('saves an earlier value again after its response was lost, and keeps what is typed during a save', async () => {
  const { id } = (await api('users')).items.find(({ name }) => name.startsWith('item-'))
  const stored = async () => (await api('users')).items.find((one) => one.id === id).namespaces
  await open(`settings/people?user=${id}`)
  const field = fieldIn(formOf('User'), 'Only these namespaces')
  const save = async (text: string, shown: Locator) => {
    await field.fill(text)
    await submitOf('Save').click()
    await shown.waitFor()
  }
  const [failed, saved] = [page.locator('.form-error'), page.getByText('Saved.', { exact: true })]
  await writesOf(
    /\/users\//,
    () => save('a', failed),
    (one) => one.fetch().then(() => one.abort()),
  )
  await page.getByRole('button', { name: 'Discard', exact: true }).click()
  await expect.poll(() => field.inputValue()).toBe('a')
  await save('b', saved)
  await save('a', saved)
  expect(await stored()).toEqual(['a'])

  await field.fill('c')
  const click = () => Promise.all([answerTo(/\/users\//), submitOf('Save').click()])
  await writesOf(/\/users\//, click, (one) => field.fill('d').then(() => one.fallback()))
  await page.locator('[type=submit][aria-busy=false]').waitFor()
  expect([await stored(), await field.inputValue(), await saved.count()]).toEqual([['c'], 'd', 0])
})

it('notices that someone else has changed only the secret of a channel', async () => {
  const { edit } = savingForms.Channel
  const [item] = (await api('channels')).items
  await open(edit.path(item.id))
  await fieldIn(formOf('Channel'), 'URL').fill('http://127.0.0.1:1/mine')
  const target = { kind: 'webhook', url: 'http://127.0.0.1:1/theirs' }
  await api(`channels/${item.id}`, 'PUT', { name: item.name, target })
  await submitOf('Save').click()
  await page.getByText('Someone else has saved this').waitFor()
})

it('asks before it deletes, also after a double click or a held Enter key', async () => {
  for (const [list, name] of [
    ['channels', 'Channel'],
    ['users', 'User'],
    ['alert-rules', 'Rule'],
    ['tokens', 'Token'],
  ]) {
    const ids = async () => (await api(list)).items.filter((one) => one.name.startsWith('item-')).map(({ id }) => id)
    const before = await ids()
    await open(savingForms[name].edit?.path(before[0]) ?? 'settings/people')
    const button = page.getByRole('button', { name: name === 'Token' ? /^Delete the token/ : /^Delete$/ }).first()
    await button.dblclick()
    expect(await seriousFindings(page)).toEqual([])
    for (let repeat = 0; repeat < 4; repeat++) await page.keyboard.down('Enter')
    await page.keyboard.up('Enter')
    expect(await ids(), name).toEqual(before)
    if ((await page.getByRole('alertdialog').count()) === 0) await button.click()
    await confirm('Delete')
    await expect.poll(ids).toHaveLength(before.length - 1)
  }
})

it('keeps the record of a silence that is ended and repeated', async () => {
  const [{ id, reason }] = (await api('silences')).items
  const states = async () =>
    (await api('silences')).items
      .filter((one) => one.reason === reason)
      .map(({ state }) => state)
      .sort()
  await open(`alerts/silences?silence=${id}`)
  await page.getByRole('button', { name: 'End now' }).click()
  // Someone else ends it first, and this page does not learn of that.
  await page.route(/\/silences$/, () => undefined)
  await api(`silences/${id}`, 'DELETE')
  await Promise.all([answerTo(/\/silences\//), confirm('End now')])
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  await open(`alerts/silences?silence=${id}`)
  await submitOf('Silence again').click()
  await expect.poll(states).toEqual(['active', 'expired'])
})

it("alerts on a plain key through a channel that gets only that rule, and tests the form's address", async () => {
  const receiver = await startHttpReceiver()
  await open('history/object?key=/config/db')
  await page.getByRole('link', { name: 'Alert on this' }).click()
  await page.getByRole('button', { name: 'More options' }).click()
  const matches = page.getByRole('region', { name: 'Matching changes' })
  await page.getByLabel('with the key').fill('/config/bd')
  await matches.getByText('No recorded change').waitFor()
  await page.getByLabel('with the key').fill('/config/db')
  await matches.getByRole('link').waitFor()
  await page.getByRole('button', { name: 'Add a channel' }).click()
  const panel = page.getByRole('complementary', { name: 'Channel' })
  await fieldIn(panel, 'Name').fill('keys')
  await fieldIn(panel, 'URL').fill(`${receiver.url}/wrong`)
  await page.getByLabel('Allow a private address').check()
  for (const [taken, fault] of [
    ['etcdNoLeader', 'already exists'],
    ['leader churn', 'already shown as'],
  ]) {
    await fieldIn(formOf('Rule'), 'Name').fill(taken)
    await submitOf('Create and test').click()
    await page.getByText(fault).waitFor()
    expect((await api('channels')).items.map(({ name }) => name)).not.toContain('keys')
  }
  await fieldIn(formOf('Rule'), 'Name').fill('Named afterwards')
  await submitOf('Create and test').click()
  await page.waitForURL((url) => !url.pathname.endsWith('/new'))
  await page.getByRole('heading', { name: 'Named afterwards' }).waitFor()
  await panel.getByText('Working').waitFor()
  await fieldIn(formOf('Channel'), 'URL').fill(`${receiver.url}/right`)
  await submitOf('Save rule').click()
  await page.getByText('changes of the channel first').waitFor()
  await submitOf('Save and test').click()
  await expect.poll(() => receiver.requests.map(({ path }) => path)).toEqual(['/wrong', '/right'])
  const { name } = (await api('alert-rules')).items.find(({ measure }) => measure.where?.key === '/config/db')
  expect((await api('channels/keys')).matchers).toEqual([{ name: 'alertname', op: '=', value: name }])
  await etcd.etcdctl('put', '/config/db', 'b')
  await until('the alert', () => receiver.requests.slice(2).some(({ body }) => body.includes('/config/db')))
})

it.each([
  ['Silence', 'alerts/silences?new={"alertname":"Other"}', 'Silence', { Reason: 'typo' }],
  ['Channel', 'alerts/channels?channel=new', 'Create', { Name: 'typo', URL: 'http://127.0.0.1:1/' }],
])('saves no %s for a mistyped cluster', async (label, path, button, fields) => {
  await open(path)
  const form = formOf(label)
  for (const [name, text] of Object.entries(fields)) await fieldIn(form, name).fill(text)
  await form.getByRole('button', { name: 'Add a label' }).click()
  await form.getByLabel('Label', { exact: true }).last().fill('cluster')
  const value = form.getByLabel('Value', { exact: true }).last()
  await value.fill('porod')
  await form.getByText('No cluster is named porod').waitFor()
  const { route } = savingForms[label]
  expect(await writesOf(route, () => submitOf(button).click())).toBe(0)
  await value.fill(await clusterName())
  const [answer] = await Promise.all([answerTo(route), submitOf(button).click()])
  expect(answer.status()).toBe(200)
})

it('keeps a section open while its error is corrected', async () => {
  await open('alerts/channels?channel=new')
  const form = formOf('Channel')
  await fieldIn(form, 'Name').fill('section')
  await fieldIn(form, 'URL').fill('http://127.0.0.1:1/')
  await form.getByText('Grouping and templates').click()
  await fieldIn(form, 'Group interval').fill('5')
  await submitOf('Create').click()
  await form.getByText('It has no unit').waitFor()
  await fieldIn(form, 'Group interval').fill('5m')
  await fieldIn(form, 'Name').fill(' ')
  await submitOf('Create').click()
  await form.getByText('A name is required').waitFor()
  expect(await fieldIn(form, 'Group interval').isVisible()).toBe(true)
})

it('does not rename a cluster to the name of the demo', async () => {
  await open('settings/general')
  await fieldIn(formOf('Rename'), 'New name').fill('demo')
  await submitOf('Rename').click()
  await page.getByText('reserved for the demo').waitFor()
  expect(await clusterName()).not.toBe('demo')
})

it("keeps a webhook's stored headers until the form removes them", async () => {
  const { url } = await startHttpReceiver()
  const target = { kind: 'webhook', url, headers: 'X-Api-Key: abc' }
  const body = { name: 'with headers', enabled: false, allowPrivateAddress: true, target }
  const { id } = await api('channels', 'POST', body)
  await open(`alerts/channels?channel=${id}`)
  for (const removes of [false, true]) {
    await fieldIn(formOf('Channel'), 'Name').fill(`headers ${removes}`)
    await page.getByLabel('Remove the stored headers').setChecked(removes)
    await Promise.all([answerTo(/channels/), submitOf('Save').click()])
    expect((await api(`channels/${id}`)).storedSecrets).toEqual(removes ? [] : ['headers'])
    await page.getByRole('heading', { name: `headers ${removes}` }).waitFor()
  }
})

it('edits, disconnects and deletes a cluster that was connected in the browser', async () => {
  const name = await clusterName()
  await open('settings/general')
  await page.getByRole('link', { name: 'Edit connection' }).click()
  for (const include of ['/config/', '']) {
    await open(`settings/connect?edit=${name}`)
    await fieldIn(formOf('Connection test'), 'Key prefixes').fill(include)
    await submitOf('Test connection').click()
    await page.getByRole('button', { name: 'Save connection' }).click()
    await page.waitForURL(/overview/)
    expect((await api(`clusters/${name}/connection`)).editable.include).toBe(include)
  }
  const include = async () => (await api(`clusters/${name}/connection`)).editable.include
  for (const theirs of ['/a/', '/b/']) {
    if (theirs === '/a/') await open(`settings/connect?edit=${name}`)
    await fieldIn(formOf('Connection test'), 'Key prefixes').fill('/mine/')
    await api('connections', 'POST', { name, endpoints: etcd.endpoints[0], include: theirs, replace: true })
    await submitOf('Test connection').click()
    await submitOf('Save connection').click()
    await page.getByText('Someone else has saved this').waitFor()
    expect(await include()).toBe(theirs)
    if (theirs === '/b/') break
    await Promise.all([page.waitForEvent('load'), page.getByRole('button', { name: 'Discard' }).click()])
    await expect.poll(() => fieldIn(formOf('Connection test'), 'Key prefixes').inputValue()).toBe(theirs)
  }
  await page.getByRole('button', { name: 'Replace', exact: true }).click()
  await confirm('Replace')
  await page.waitForURL(/overview/)
  expect(await include()).toBe('/mine/')
  await open('settings/general')
  await page.getByRole('button', { name: 'Disconnect' }).click()
  await confirm('Disconnect')
  await page.getByRole('button', { name: 'Delete cluster and history' }).click()
  const log = JSON.stringify((await api('operator-log')).items.filter((one) => JSON.stringify(one).includes('"ada"')))
  for (const text of ['"connected"', 'changed the connection', 'disconnected']) expect(log).toContain(text)
  await page.getByLabel(`Type ${name} to confirm`).fill(name)
  // The server refuses until the alert engine has let go of the cluster.
  await until('the deletion', async () => {
    await page.keyboard.press('Enter')
    return (await api('clusters')).items.length === 0
  })
})
