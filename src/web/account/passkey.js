// Creates and uses passkeys through the browser's WebAuthn API. It is loaded when a user chooses a passkey.

/** @param {string} text */
const decode = (text) => Uint8Array.from(atob(text.replaceAll("-", "+").replaceAll("_", "/")), (letter) => letter.charCodeAt(0));
/** @param {ArrayBuffer | null} bytes */
const encode = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes || [])))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");

const ALGORITHMS = [-7, -8, -257]; // ES256, Ed25519 and RS256
const TIMEOUT_MS = 300_000; // The challenge lasts this long.

// Returns the `passkey` field for POST /v1/sessions.
/** @param {Herald} herald */
export async function usePasskey(herald) {
  const { challenge, rp_id: rpId } = await herald.request("POST", "/v1/challenges", { kind: "sign_in" });
  const credential = /** @type {PublicKeyCredential} */ (
    await navigator.credentials.get({
      publicKey: { challenge: decode(challenge), rpId, userVerification: "required", timeout: TIMEOUT_MS },
    })
  );
  const { clientDataJSON, authenticatorData, signature, userHandle } = /** @type {AuthenticatorAssertionResponse} */ (
    credential.response
  );
  return {
    id: credential.id,
    response: {
      clientDataJSON: encode(clientDataJSON),
      authenticatorData: encode(authenticatorData),
      signature: encode(signature),
      userHandle: encode(userHandle),
    },
  };
}

// Returns the `passkey` field for a new credential of the signed-in user.
/** @param {Herald} herald @param {string} site */
export async function createPasskey(herald, site) {
  const {
    challenge,
    rp_id: id,
    user_handle: handle,
    exclude,
  } = await herald.request("POST", "/v1/challenges", { kind: "passkey" });
  const login = herald.me?.login || "";
  const credential = /** @type {PublicKeyCredential} */ (
    await navigator.credentials.create({
      publicKey: {
        challenge: decode(challenge),
        rp: { id, name: site },
        user: { id: decode(handle), name: login, displayName: login },
        timeout: TIMEOUT_MS,
        pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: "public-key", alg })),
        excludeCredentials: exclude.map((/** @type {string} */ one) => ({ type: "public-key", id: decode(one) })),
        authenticatorSelection: { residentKey: "required", requireResidentKey: true, userVerification: "required" },
      },
    })
  );
  const response = /** @type {AuthenticatorAttestationResponse} */ (credential.response);
  return {
    id: credential.id,
    response: {
      clientDataJSON: encode(response.clientDataJSON),
      attestationObject: encode(response.attestationObject),
    },
  };
}
