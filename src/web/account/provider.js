// Sends the browser to the upstream OpenID provider, which returns it to /signin. provider_callback.js continues from there.
import { lastSignOut } from "../sign_out.js";
import { PROVIDER_TRIP } from "./detours.js";

/** @returns {ProviderTrip | null} */
export const storedTrip = () => JSON.parse(sessionStorage.getItem(PROVIDER_TRIP) || "null");
/** @param {ProviderTrip} trip */
export const storeTrip = (trip) => sessionStorage.setItem(PROVIDER_TRIP, JSON.stringify(trip));

// Returns the address of the trip's page. Only the fragment is free, so a trip can end nowhere but in Herald.
/** @param {string} site @param {Pick<ProviderTrip, "fromLoginPage">} trip @param {string} hash */
export const pageOf = (site, { fromLoginPage }, hash) =>
  Object.assign(new URL(`${site.replace(/\/$/, "")}/${fromLoginPage ? "signin" : ""}`), { hash }).href;

// The provider returns only to the server's `address`, and a page on another origin does not share its storage with that.
/** @param {About} about */
export const isAtAddress = ({ address }) => new URL(address ?? "", location.href).origin === location.origin;

/** @param {Herald} herald */
const signOutKey = ({ address }) => `sign-out before the provider ${address}`;

// Records that the provider has been asked since the latest sign-out.
/** @param {Herald} herald */
export const settleSignOut = (herald) => localStorage.setItem(signOutKey(herald), lastSignOut(herald) ?? "");

// After a sign-out, the provider's own session must not sign the next visitor in.
/** @param {Herald} herald */
const followsSignOut = (herald) => (localStorage.getItem(signOutKey(herald)) ?? "") !== (lastSignOut(herald) ?? "");

/** @param {Herald} herald */
const renewalKey = ({ address }) => `renewal ${address}`;
// Returns the time of this browser's latest silent renewal, whether or not it has worked.
/** @param {Herald} herald */
export const lastRenewal = (herald) => Number(localStorage.getItem(renewalKey(herald)));
/** @param {Herald} herald */
export const recordRenewal = (herald) => localStorage.setItem(renewalKey(herald), `${Date.now()}`);

// Returns the fragment that opens the present page again. pendingLink() has removed a link from the address bar.
/** @param {ProviderErrand} errand */
function presentFragment({ link, signup }) {
  const links = Object.entries({ link, signup: signup?.secret, verify: sessionStorage.getItem("token verify") }),
    [kind, token] = links.find(([, one]) => one) ?? [];
  return token ? `#${kind}=${encodeURIComponent(token)}` : location.hash;
}

/**
 * Leaves the page for the provider. It throws if the server refuses.
 * @param {{herald: Herald, about: About}} page @param {ProviderErrand & Partial<ProviderTrip>} errand An earlier trip is repeated.
 * @param {AbortSignal} [signal]
 */
export async function leaveForProvider({ herald, about }, errand, signal) {
  const start = { fromLoginPage: location.pathname.endsWith("/signin"), hash: presentFragment(errand), ...errand };
  if (!isAtAddress(about)) return location.assign(pageOf(about.address ?? "", start, start.hash));
  const mode = errand.mode ?? (!herald.me && followsSignOut(herald) ? "fresh" : undefined),
    response = await herald.ask("POST", "/v1/challenges", { kind: "provider", mode }, {}, signal),
    { challenge, location: address } = await response.json();
  storeTrip({ ...start, challenge, state: new URL(address).searchParams.get("state") ?? "", proven: undefined });
  // A renewal leaves no entry in the browser's history.
  const go = () => (mode === "silent" ? location.replace(address) : location.assign(address));
  if ("reload" in herald) /** @type {SessionClient} */ (herald).reload(go);
  else go();
}
