// The page for a password link that no longer works.
import { byId, make } from "../dom.js";
import { t } from "../language.js";

// Resolves when the user continues to the sign-in.
export const explainInvalidLink = () =>
  new Promise((done) => {
    const next = make("button", { className: "main", onclick: done }, t("Continue to sign-in"));
    const advice = t(
      "It has been used, has expired or was replaced. If you have already chosen a password, sign in with it. Otherwise use “Forgot password?” or ask an admin for a new link.",
    );
    byId("page").replaceChildren(
      make(
        "main",
        "gate",
        make("form", "form", make("h1", {}, t("This link is no longer valid")), make("p", "soft", advice), next),
      ),
    );
    next.focus();
  });
