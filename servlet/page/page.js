const refresh = async () => {
  const late = document.getElementById('late')
  try {
    const answer = await fetch(location.href, { signal: AbortSignal.timeout(5000) })
    if (!answer.ok) throw answer.status
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html')
    document.querySelector('main').replaceWith(page.querySelector('main'))
    document.title = page.title
    late.hidden = true
  } catch { late.hidden = false }
}
const isRead = () => document.activeElement !== document.body || !getSelection().isCollapsed
setInterval(() => document.hidden || isRead() || refresh(), 2000)
