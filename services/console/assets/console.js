// Refreshes live pages. Every page is complete without this script.
"use strict";

const REFRESH_MS = 2000;
const TIMEOUT_MS = 5000;

const at = (id) => document.getElementById(id);

const suggestZones = () => at("zones").append(...Intl.supportedValuesOf("timeZone").map((zone) => new Option(zone)));
document.querySelector("[list=zones]")?.addEventListener("focus", suggestZones, { once: true });
for (const tab of document.querySelectorAll("nav [aria-current]")) {
  const row = tab.closest("nav");
  row.scrollLeft = tab.offsetLeft - (row.clientWidth - tab.clientWidth) / 2;
}

// Keeps the reader's focus and scroll positions.
function replace(live, fresh) {
  const stops = () => [...live.querySelectorAll("a, .wide")];
  const focused = stops().indexOf(document.activeElement);
  const offsets = [...live.querySelectorAll(".wide")].map((table) => table.scrollLeft);
  live.replaceChildren(...fresh.childNodes);
  live.querySelectorAll(".wide").forEach((table, index) => (table.scrollLeft = offsets[index] ?? 0));
  stops()[focused]?.focus({ preventScroll: true });
}

// It polls, because a browser has only six connections to a host for all its tabs.
async function refresh(updatedAt) {
  let fresh = null;
  try {
    const response = await fetch(location.href, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    // The reloaded page asks for a sign-in, says what the role lacks, or replaces an error.
    if ([401, 403].includes(response.status) || (response.ok && at("unavailable"))) return location.reload();
    if (response.ok) fresh = new DOMParser().parseFromString(await response.text(), "text/html").getElementById("live");
  } catch {
    // The banner below reports it.
  }
  const live = at("live");
  if (fresh) {
    updatedAt = new Date();
    const isSelecting = !getSelection().isCollapsed && getSelection().containsNode(live, true);
    if (!isSelecting && fresh.innerHTML !== live.innerHTML) replace(live, fresh);
  }
  const warning = fresh ? "" : `No response. This page was last updated at ${updatedAt.toLocaleTimeString()}, and keeps trying.`;
  if (live && at("stale").textContent !== warning) at("stale").textContent = warning;
  setTimeout(refresh, REFRESH_MS, updatedAt);
}
if (at("live") || at("unavailable")) setTimeout(refresh, REFRESH_MS, new Date());
