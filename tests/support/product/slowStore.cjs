// Delays or fails the store's methods as the JSON in the file SLOW_FILE says, such as {"verify": {"ms": 5000}}.
// With SILENCE_MS, a response is kept alive at that interval instead of every 20 seconds.
const { readFileSync } = require('node:fs')
const { Worker } = require('node:worker_threads')

const { SLOW_FILE, SILENCE_MS } = process.env
const [{ postMessage }, wait] = [Worker.prototype, setTimeout]

Worker.prototype.postMessage = function (requests, transferred) {
  if (!Array.isArray(requests)) return postMessage.call(this, requests, transferred)
  const slow = JSON.parse(readFileSync(SLOW_FILE, 'utf8'))
  for (const request of requests.filter(({ method }) => method in slow)) {
    const { ms, fails } = slow[request.method]
    // The call below takes the buffers of the original.
    const copy = structuredClone(fails ? { ...request, method: 'missing' } : request)
    wait(() => postMessage.call(this, [copy]), ms).unref()
  }
  const prompt = requests.filter(({ method }) => !(method in slow))
  postMessage.call(this, prompt, transferred)
}

if (SILENCE_MS) globalThis.setTimeout = (run, ms, ...rest) => wait(run, ms === 20_000 ? +SILENCE_MS : ms, ...rest)
