/** Renders a chart from the page to a PNG, including its axes, legend and text. */

/** Double resolution keeps the image sharp in documents. */
const SCALE = 2
const MARGIN_PX = 12
const LINE_PX = 20

/** The series names and colours, for charts that do not render their own legend. */
export type ImageLegend = readonly { readonly name: string; readonly color: string }[]

export async function imageOf(chart: HTMLElement, title: string, legend: ImageLegend): Promise<Blob> {
  const { left, top, width, height } = chart.getBoundingClientRect()
  const canvas = document.createElement('canvas')
  canvas.width = Math.ceil((width + 2 * MARGIN_PX) * SCALE)
  const headPx = LINE_PX * (legend.length === 0 ? 1 : 2)
  canvas.height = Math.ceil((height + headPx + 2 * MARGIN_PX) * SCALE)
  const context = canvas.getContext('2d')
  if (context === null) throw new Error('This browser cannot create images')
  context.scale(SCALE, SCALE)
  context.fillStyle = getComputedStyle(chart.closest('.panel') ?? document.body).backgroundColor
  context.fillRect(0, 0, canvas.width, canvas.height)
  context.translate(MARGIN_PX, MARGIN_PX)
  paintHead(context, getComputedStyle(chart), title, legend)
  context.translate(-left, headPx - top)
  await paintElement(context, chart)
  return await new Promise((resolve, reject) =>
    canvas.toBlob((blob) => (blob === null ? reject(new Error('The image is too large')) : resolve(blob))),
  )
}

function paintHead(
  context: CanvasRenderingContext2D,
  style: CSSStyleDeclaration,
  title: string,
  legend: ImageLegend,
): void {
  context.textBaseline = 'top'
  context.fillStyle = style.color
  context.font = `600 13px ${style.fontFamily}`
  context.fillText(title, 0, 0)
  context.font = `11px ${style.fontFamily}`
  let x = 0
  for (const { name, color } of legend) {
    const variable = /^var\((--[\w-]+)\)$/.exec(color)?.[1]
    context.fillStyle = variable === undefined ? color : style.getPropertyValue(variable)
    context.fillRect(x, LINE_PX + 1, 9, 9)
    context.fillStyle = style.color
    context.fillText(name, x + 14, LINE_PX)
    x += 30 + context.measureText(name).width
  }
}

async function paintElement(context: CanvasRenderingContext2D, element: Element): Promise<void> {
  const style = getComputedStyle(element)
  const isHidden = style.display === 'none' || style.visibility === 'hidden' || style.opacity === '0'
  if (isHidden || element.matches('.chart-menu, .visually-hidden')) return
  const box = element.getBoundingClientRect()
  context.save()
  context.globalAlpha *= Number(style.opacity)
  if (style.overflow !== 'visible') {
    context.beginPath()
    context.rect(box.left, box.top, box.width, box.height)
    context.clip()
  }
  if (element instanceof SVGSVGElement) await paintSvg(context, element, box)
  else {
    paintBox(context, style, box)
    for (const child of element.childNodes) {
      if (child instanceof Element) await paintElement(context, child)
      else if (child instanceof Text) paintText(context, style, child)
    }
  }
  context.restore()
}

const sides = ['Top', 'Right', 'Bottom', 'Left'] as const

function paintBox(context: CanvasRenderingContext2D, style: CSSStyleDeclaration, box: DOMRect): void {
  context.fillStyle = style.backgroundColor
  context.fillRect(box.left, box.top, box.width, box.height)
  for (const side of sides) {
    const width = Number.parseFloat(style[`border${side}Width`])
    if (width === 0 || style[`border${side}Style`] === 'none') continue
    const middle = width / 2
    const x = side === 'Right' ? box.right - middle : box.left + (side === 'Left' ? middle : 0)
    const y = side === 'Bottom' ? box.bottom - middle : box.top + (side === 'Top' ? middle : 0)
    const isHorizontal = side === 'Top' || side === 'Bottom'
    context.beginPath()
    context.setLineDash({ dashed: [4, 3], dotted: [1, 2] }[style[`border${side}Style`]] ?? [])
    context.lineWidth = width
    context.strokeStyle = style[`border${side}Color`]
    context.moveTo(x, y)
    context.lineTo(isHorizontal ? box.right : x, isHorizontal ? y : box.bottom)
    context.stroke()
  }
}

function paintText(context: CanvasRenderingContext2D, style: CSSStyleDeclaration, node: Text): void {
  const text = node.data.trim()
  if (text === '') return
  const range = document.createRange()
  range.selectNodeContents(node)
  const [line] = range.getClientRects()
  if (line === undefined) return
  context.font = `${style.fontWeight} ${style.fontSize} ${style.fontFamily}`
  context.fillStyle = style.color
  context.textBaseline = 'middle'
  context.fillText(text, line.left, line.top + line.height / 2)
}

const copiedProperties = [
  'font',
  'visibility',
  'fill',
  'fill-opacity',
  'stroke',
  'stroke-width',
  'stroke-dasharray',
  'stroke-opacity',
  'opacity',
]

/** A serialized SVG cannot use the page's styles, so the computed styles are copied to each shape. */
async function paintSvg(context: CanvasRenderingContext2D, svg: SVGSVGElement, box: DOMRect): Promise<void> {
  if (box.width === 0 || box.height === 0) return
  const copy = svg.cloneNode(true) as SVGSVGElement
  const copies = copy.querySelectorAll<SVGElement>('*')
  for (const [index, shape] of svg.querySelectorAll('*').entries()) {
    const style = getComputedStyle(shape)
    for (const name of copiedProperties) copies[index]?.style.setProperty(name, style.getPropertyValue(name))
  }
  copy.setAttribute('xmlns', 'http://www.w3.org/2000/svg')
  copy.setAttribute('width', String(box.width))
  copy.setAttribute('height', String(box.height))
  const image = new Image()
  image.src = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(new XMLSerializer().serializeToString(copy))}`
  await image.decode()
  context.drawImage(image, box.left, box.top, box.width, box.height)
}
