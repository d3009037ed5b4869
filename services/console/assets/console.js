// Keeps figures new and draws what is drawn. Every page is whole without it.
"use strict";

const at = (id) => document.getElementById(id);
for (const link of document.querySelectorAll("nav a")) {
  const isExact = link.pathname === "/" || link.closest(".reports");
  const here = isExact ? location.pathname === link.pathname : location.pathname.startsWith(link.pathname);
  if (here) link.setAttribute("aria-current", "page");
}

at("zones")?.append(...Intl.supportedValuesOf("timeZone").map((zone) => new Option(zone)));

function chart(place, values, series = {}) {
  const style = getComputedStyle(document.documentElement);
  const axis = { stroke: style.color, grid: { stroke: style.getPropertyValue("--line") }, ticks: { show: false } };
  const options = {
    width: place.clientWidth, height: 190, legend: { show: false }, cursor: { show: false },
    axes: [axis, { ...axis, size: 70 }],
    scales: { y: { range: (_, low, high) => [Math.min(low * 1.1, 0), Math.max(high * 1.1, 1)] } },
    series: [{}, { ...series, stroke: style.getPropertyValue("--accent"), width: 1.5, fill: "color-mix(in srgb, " + style.getPropertyValue("--accent") + " 14%, transparent)" }],
  };
  const drawn = new uPlot(options, values, place);
  addEventListener("resize", () => drawn.setSize({ width: place.clientWidth, height: 190 }));
  return drawn;
}

const balance = at("chart-balance");
if (balance) {
  // A balance holds until the next change. One more point gives the last step a width.
  const [times, values] = JSON.parse(balance.dataset.points);
  times.push(times.at(-1) + Math.max((times.at(-1) - times[0]) / 10, 0.01));
  values.push(values.at(-1));
  chart(balance, [times, values], { paths: uPlot.paths.stepped({ align: 1 }), points: { show: false } });
}

// What comes no more is old: the console has ended, or the way to it.
function listen(path, told) {
  const source = new EventSource(path), main = document.querySelector("main");
  source.onopen = () => main.classList.remove("old");
  source.onerror = () => main.classList.add("old");
  source.onmessage = (message) => told(JSON.parse(message.data));
}

async function overview() {
  const looks = await (await fetch("/history")).json();
  const rates = chart(at("chart-rate"), [[], []]), reads = chart(at("chart-read"), [[], []]);
  const draw = () => {
    const times = looks.map((look) => look.at_ms / 1000);
    rates.setData([times, looks.map((look) => look.transfers_per_s)]);
    reads.setData([times, looks.map((look) => look.read_ms)]);
  };
  draw();
  listen("/live", ({ look, rows }) => {
    if (!look.at_ms || looks.at(-1)?.at_ms === look.at_ms) return;
    looks.push(look);
    if (looks.length > 600) looks.shift();
    draw();
    at("transfers-per-s").textContent = look.transfers_per_s.toLocaleString("en");
    at("transfers").textContent = look.transfers.toLocaleString("en");
    at("accounts").textContent = look.accounts.toLocaleString("en");
    at("read").textContent = look.read_ms === null ? "none" : look.read_ms.toFixed(1) + " ms";
    at("nodes").innerHTML = rows; // made, and escaped, by the console
  });
}
if (at("nodes")) overview();

if (at("edges")) {
  listen("/edges/live", ({ rows }) => {
    at("edges").innerHTML = rows; // made, and escaped, by the console
  });
}

// Parts that the console makes anew; whoever is on a link in them keeps it. They ask and do not listen: a browser has six connections to a
// place, for all its tabs.
async function renew(part) {
  const answer = await fetch(part.dataset.live).catch(() => null);
  if (answer?.status === 401) return location.reload(); // The session has ended.
  const told = answer?.ok ? await answer.text().catch(() => null) : null;
  part.classList.toggle("old", told === null);
  if (told !== null) {
    const link = part.contains(document.activeElement) && document.activeElement.getAttribute("href");
    part.innerHTML = told; // made, and escaped, by the console
    if (link) part.querySelector(`a[href="${CSS.escape(link)}"]`)?.focus({ preventScroll: true });
  }
  setTimeout(renew, 3000, part);
}
for (const part of document.querySelectorAll("[data-live]")) setTimeout(renew, 3000, part);

const events = at("events");
if (events) {
  let source;
  const follow = (from) => {
    source = new EventSource("/events/live?from=" + from);
    source.onmessage = (message) => {
      const { rows, newest, next } = JSON.parse(message.data);
      at("newest").textContent = newest;
      events.insertAdjacentHTML("afterbegin", rows);
      while (events.rows.length > 200) events.deleteRow(-1);
      from = next;
    };
    // The browser would ask for what it has already.
    source.onerror = () => { source.close(); setTimeout(follow, 1000, from); };
  };
  follow(events.dataset.from);
}
