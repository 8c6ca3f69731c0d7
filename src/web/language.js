// Chooses the page's language and translates its texts. The English text is the key, and src/languages has the translations.
// This module waits for them, so other modules can translate while they load. Another choice therefore needs a reload.

/** @typedef {{language: string, texts: Record<string, string[]>}} Catalog */
/** @typedef {Record<string, string | number>} Values */

/** @type {Record<string, string>} The address of each language's catalog. pack.py adds those of the translations. */
export const CATALOGS = { en: "" };
// The server responds to this address with the catalog of the setting herald.language.
export const SITE_CATALOG = "site_language.json";
const PLURALS = ["zero", "one", "two", "few", "many", "other"];

/** @param {string} tag */
const baseOf = (tag) => tag.split("-")[0];

// Returns English if the download fails.
/** @param {string} address @returns {Promise<Catalog>} */
export async function loadCatalog(address) {
  try {
    const response = address && (await fetch(new URL(address, import.meta.url), { signal: AbortSignal.timeout(10_000) }));
    const catalog = response && response.ok && (await response.json());
    if (catalog.texts) return catalog;
  } catch {}
  return { language: "en", texts: {} };
}

/** @param {Catalog} catalog */
export function translator({ language, texts }) {
  // The browser's region, as in de-AT, decides the formats of numbers and times. English keeps the formats of any browser.
  const locale =
      language === "en" ? undefined : (navigator.languages.find((tag) => baseOf(tag) === baseOf(language)) ?? language),
    rules = new Intl.PluralRules(language),
    categories = PLURALS.filter((one) => rules.resolvedOptions().pluralCategories.some((used) => used === one)),
    known = new Map(Object.entries(texts));
  /** @param {string} text @param {Values} values */
  const insert = (text, values) => text.replace(/\{(\w+)\}/g, (whole, name) => values[name]?.toLocaleString(locale) ?? whole);
  return {
    language,
    locale,
    known,
    /** @param {string} english @param {Values} [values] */
    t: (english, values = {}) => insert(known.get(english)?.[0] ?? english, values),
    /** @param {string} one @param {string} other @param {number} count @param {Values} [values] */
    tn: (one, other, count, values) => {
      const forms = known.get(one),
        form = forms?.[categories.indexOf(rules.select(count))] ?? forms?.at(-1);
      return insert(form ?? (count === 1 ? one : other), { count, ...values });
    },
  };
}

/** @param {string} tag */
const offered = (tag) => (tag in CATALOGS ? tag : Object.keys(CATALOGS).find((one) => baseOf(one) === baseOf(tag)));
const chosen = [localStorage.getItem("language") ?? "", ...navigator.languages].map(offered).find(Boolean);
export const page = translator(await loadCatalog(chosen ? CATALOGS[chosen] : SITE_CATALOG));

export const language = (document.documentElement.lang = page.language);
// The locale for Intl.
export const locale = page.locale;
// The translations by their English text.
export const known = page.known;
// Translates a whole sentence or label: t("Reply to {name}", { name }). A placeholder without a value stays.
export const t = page.t;
// Chooses the form for a count: tn("{count} file", "{count} files", count).
export const tn = page.tn;

/**
 * Puts elements into a translated text: withNodes(t("Signed in as {user}."), { user: name(login) }). Pass users' text here too,
 * and not to the translation, so that its braces are never read as a placeholder.
 * @param {string} text @param {Record<string, Node | string>} values
 */
export const withNodes = (text, values) => text.split(/\{(\w+)\}/).map((part, i) => (i % 2 ? values[part] : part));
