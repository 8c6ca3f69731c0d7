// The links of messages and topics. A link with a label also shows its host, because the label could disguise the destination.
import { make } from "../dom.js";

// A link to a room or a message of this chat opens in place, and closes the dialog that shows it. Other links open a new tab.
/** @param {string} address @param {Content} content */
function linkTo(address, ...content) {
  const href = address.startsWith("www") ? `https://${address}` : address,
    [, page, fragment] = /^([^?#]*)(?:\?[^#]*)?(#stream\?.*)/.exec(href) ?? [];
  if (page !== location.origin + location.pathname)
    return make("a", { href, target: "_blank", rel: "noopener noreferrer", dir: "ltr" }, ...content);
  const link = make("a", { href: fragment, dir: "ltr" }, ...content);
  link.onclick = () => link.closest("dialog")?.close();
  return link;
}

// A control of the text's direction is shown in its encoded form, because it could reverse the host.
/** @param {string} address */
export const bareLink = (address) => linkTo(address, address.replace(/[\u202a-\u202e\u2066-\u2069]/g, encodeURI));

// Returns the host or e-mail address that follows a label. The browser's own parser finds it, so user@host and look-alike letters
// cannot hide it. The result is empty if the address is invalid, or if the label looks like another address.
/** @param {string} label @param {string} address */
export function hostOf(label, address) {
  try {
    const { protocol, host, pathname } = new URL(address),
      shown = protocol === "mailto:" ? pathname : host;
    return label === shown || (label.trim() && !/:\/\/|www\./i.test(label)) ? shown : "";
  } catch {
    return "";
  }
}

// Returns a link with its label and its host. Without a host, the label is text, and the whole address follows it.
/** @param {HTMLElement} label @param {string} address */
export function labelledLink(label, address) {
  const text = label.textContent ?? "",
    host = hostOf(text, address);
  if (!host) return text.trim() && text !== address ? [label, " (", bareLink(address), ")"] : [bareLink(address)];
  if (text === host) return [Object.assign(linkTo(address, host), { title: address })];
  const link = linkTo(address, label, " ", make("span", { className: "host", dir: "ltr", translate: false }, host));
  return [Object.assign(link, { className: "labelled", title: address })];
}

// Puts the text of a link without a label into an element, up to the end of its host.
/** @param {Element} link */
function wrapHost(link) {
  const [, start, rest] = /^((?:https?:[/\\]*)?[^/?#]*)(.*)/is.exec(link.textContent ?? "") ?? [],
    host = make("span", {}, start);
  link.replaceChildren(host, rest);
  return host;
}

// Turns each link into plain text for as long as an edge cuts off a part of its host.
/** @param {Iterable<Element>} links @param {Element} [root] Edges outside it do not count. */
export function guardHosts(links, root) {
  const threshold = 0.98,
    observer = new IntersectionObserver(
      (entries) => entries.forEach((one) => one.target.closest("a")?.classList.toggle("cut", one.intersectionRatio < threshold)),
      { root, threshold },
    );
  for (const link of links) observer.observe(link.querySelector(".host") ?? wrapHost(link));
}
