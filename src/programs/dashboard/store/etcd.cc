#include "programs/dashboard/store/etcd.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>

#include "base/number.h"
#include "http/json_post.h"
#include "json/reader.h"

namespace banyan::dashboard {

using resp::Value;

void Etcd::call(const char* method, std::string body, Duration patience, OnReply on_reply) {
  const std::size_t asked = current_;
  auto judge = [this, asked, on_reply = std::move(on_reply)](Result<HttpResponse> answer) mutable {
    Result<Value> reply = answer ? json::read(trim(answer->body))
                                 : std::unexpected(HttpClient::cause_of(answer.error()));
    if (answer && reply && answer->status != 200)
      reply = fail(Errc::io, json::member(*reply, "error").text);
    if (reply) return on_reply(std::move(reply));
    if (current_ == asked) current_ = (asked + 1) % servers_.size();
    on_reply(std::unexpected(
        std::move(reply).error().in(fmt::format("etcd {}", servers_[asked].to_string()))));
  };
  client_->send(
      http::json_post(servers_[asked], fmt::format("/v3/{}", method), std::move(body), patience),
      std::move(judge));
}

std::string to_base64(Bytes bytes) {
  std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0');
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                   reinterpret_cast<const unsigned char*>(bytes.data()),
                                   static_cast<int>(bytes.size()));
  text.resize(static_cast<std::size_t>(size));
  return text;
}

std::string from_base64(Bytes text) {
  std::string bytes(text.size() / 4 * 3 + 3, '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                   reinterpret_cast<const unsigned char*>(text.data()),
                                   static_cast<int>(text.size()));
  const auto padding = std::ranges::count(text, '=');
  bytes.resize(static_cast<std::size_t>(std::max(size - padding, std::ptrdiff_t{0})));
  return bytes;
}

std::int64_t number(const Value& object, Bytes name) {
  const Value& value = json::member(object, name);
  return value.text.empty() ? value.integer : parse_int(value.text).value_or(0);
}

}  // namespace banyan::dashboard
