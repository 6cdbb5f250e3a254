#include "programs/operator/api.h"

#include <fmt/format.h>

#include "users/secrets.h"

namespace banyan::kubernetes {
namespace {

// Returns for how long an answer may be used again, unless its subject changes before.
Duration lifetime_of(const Kind& kind, bool is_watched, Bytes method, bool has_name, int status) {
  constexpr Duration kOfRefusal = 30s, kWhileWatched = 3600s;
  const bool is_refusal =
      status == 403 || status == 422 || (status == 404 && (method != "GET" || !has_name));
  if (method == "POST" || method == "DELETE" || (status != 200 && status != 404 && !is_refusal))
    return 0s;
  if (kind.unwatched_lifetime != 0s)
    return is_refusal ? kOfRefusal : method == "GET" ? kind.unwatched_lifetime : 0s;
  if (!is_watched || (method == "GET" && (is_refusal || (has_name && !kind.is_watched_whole))))
    return 0s;
  return is_refusal ? kOfRefusal : kWhileWatched;
}

}  // namespace

std::string path_of(const Kind& kind, Bytes space) {
  if (&kind == &kNamespace) space = "";
  return fmt::format("/{}/{}{}{}/{}", kind.version.contains('/') ? "apis" : "api", kind.version,
                     space.empty() ? "" : "/namespaces/", space, kind.plural);
}

Result<Object> read_response(const HttpResponse& response, Bytes method, const Kind& kind) {
  Result<Object> object = json::read_foreign(response.body);
  const int status = response.status;
  if (status / 100 == 2) return object;
  const bool passes = status == 401 || status == 409 || status == 429 || status / 100 == 5;
  return fail(
      passes ? Errc::timed_out : Errc::err,
      fmt::format("The API server refuses {} {} with status {}: {}", method, kind.plural, status,
                  object          ? at(*object, "message").text
                  : status == 404 ? "it does not know this kind"
                                  : "no reason"));
}

Result<HttpResponse> Api::answer(const Kind& kind, Bytes name, HttpRequest request) const {
  if (answers_ == nullptr) return send_(std::move(request));
  const std::string method = request.method;
  std::string key = method + request.url + users::sha256_hex(request.body);
  if (std::optional<HttpResponse> known = answers_->find(key)) return *std::move(known);
  Answers::Subject subject{std::string(kind.plural), std::string(name.substr(0, name.find('/')))};
  if (method != "GET") answers_->forget(subject);
  const std::uint64_t version = answers_->version_of(subject.plural);
  const bool is_watched = answers_->is_watched(kind.plural);
  TRY(HttpResponse response, send_(std::move(request)));
  if (const Duration lifetime =
          lifetime_of(kind, is_watched, method, !name.empty(), response.status);
      lifetime != 0s)
    answers_->store(std::move(key), std::move(subject), version, lifetime, response);
  return response;
}

Result<Object> Api::request(const Kind& kind, Request request) const {
  const Bytes method = request.method;
  HttpRequest http{.method = std::string(method),
                   .url = fmt::format("{}{}{}{}", path_of(kind, space_),
                                      request.name.empty() ? "" : "/", request.name, request.query),
                   .headers = {{"Accept", "application/json"}},
                   .body = std::move(request.body),
                   .may_repeat = method != "POST"};
  if (method != "GET") http.headers.push_back({"Content-Type", std::string(request.type)});
  const Result<HttpResponse> response = answer(kind, request.name, std::move(http));
  if (!response)
    return fail(Errc::timed_out,
                "The API server cannot be reached: " + response.error().describe());
  if (response->status == 404 && !request.name.empty() && (method == "GET" || method == "DELETE"))
    return Object();
  return read_response(*response, method, kind);
}

Result<Object> Api::get(const Kind& kind, Bytes name) const { return request(kind, {"GET", name}); }

Result<std::vector<Object>> Api::list(const Kind& kind, Bytes selector) const {
  constexpr int kPage = 250;
  const std::string query =
      fmt::format("?limit={}{}{}", kPage, selector.empty() ? "" : "&", selector);
  std::vector<Object> all;
  for (std::string more;;) {
    TRY(const Object page, request(kind, {.method = "GET", .query = query + more}));
    all.insert(all.end(), at(page, "items").items.begin(), at(page, "items").items.end());
    if (at(page, "metadata.continue").text.empty()) return all;
    more = "&continue=" + at(page, "metadata.continue").text;
  }
}

Result<Object> Api::create(const Kind& kind, std::string body) const {
  return request(kind, {.method = "POST", .body = std::move(body)});
}

Result<Object> Api::apply(const Kind& kind, Bytes name, std::string body) const {
  return request(kind, {"PATCH", name, "?fieldManager=banyan-operator&force=true", std::move(body),
                        "application/apply-patch+yaml"});
}

Result<Object> Api::patch(const Kind& kind, Bytes name, std::string body) const {
  return request(kind, {"PATCH", name, "", std::move(body), "application/merge-patch+json"});
}

Result<> Api::remove(const Kind& kind, const Object& object, Dependents dependents) const {
  const Bytes policy = dependents == Dependents::orphaned ? "Orphan" : "Background";
  TRY_DO(
      request(kind, {"DELETE", name_of(object), "",
                     json::write_object({{"preconditions", json::object({{"uid", uid_of(object)}})},
                                         {"propagationPolicy", policy}})}));
  return {};
}

}  // namespace banyan::kubernetes
