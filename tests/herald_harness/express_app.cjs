// An application that leaves sign-in and back-channel logout to express-openid-connect. Its argument is a JSON file of options.
const { readFileSync } = require("node:fs");
const express = require("express");
const { auth } = require("express-openid-connect");

const options = JSON.parse(readFileSync(process.argv[2], "utf8"));
const logouts = new Map();
const store = {
  get: (key, done) => done(null, logouts.get(key)),
  set: (key, value, done) => done(null, logouts.set(key, value)),
  destroy: (key, done) => done(null, logouts.delete(key)),
};

express()
  .use(auth({ ...options, authorizationParams: { response_type: "code" }, idpLogout: true, backchannelLogout: { store } }))
  .get("/", (request, response) => response.set("Cache-Control", "no-store").send(request.oidc.user.preferred_username))
  .listen(new URL(options.baseURL).port, "127.0.0.1");
