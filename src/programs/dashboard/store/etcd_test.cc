#include "programs/dashboard/store/etcd.h"

#include <gtest/gtest.h>

#include "json/reader.h"

namespace banyan::dashboard {
namespace {

TEST(Etcd, leaves_out_what_is_zero_and_writes_numbers_as_texts) {
  const resp::Value reply = *json::read(R"({"header":{"revision":"12"},"succeeded":true})");
  EXPECT_EQ(number(json::member(reply, "header"), "revision"), 12);
  EXPECT_EQ(number(reply, "succeeded"), 1);
  EXPECT_EQ(number(json::member(reply, "result"), "TTL"), 0);
}

using Kind = EtcdRefusal::Kind;

void expect_refusal(int status, std::string body, Kind kind, Bytes cause, Bytes secret = "") {
  const auto reply = read_etcd_reply({.status = status, .body = std::move(body)}, secret);
  ASSERT_FALSE(reply.has_value()) << cause;
  EXPECT_EQ(reply.error().cause, cause);
  EXPECT_EQ(reply.error().kind, kind) << cause;
}

TEST(EtcdReply, has_the_cause_in_each_form_of_an_error) {
  expect_refusal(403, R"({"error":"not you","code":7})", Kind::denied, "not you");
  expect_refusal(401, R"({"code":16,"message":"too old"})", Kind::token, "too old");
  expect_refusal(400, R"({"code":3,"message":"too large"})", Kind::request, "too large");
  expect_refusal(200, R"({"error":{"grpc_code":14,"message":"no leader"}})", Kind::unavailable,
                 "no leader");
  expect_refusal(429, R"({"code":8,"message":"mvcc: database space exceeded"})", Kind::full,
                 "mvcc: database space exceeded");
  expect_refusal(500, R"({"code":2,"error":"auth: revision in header is old"})", Kind::token,
                 "auth: revision in header is old");
}

TEST(EtcdReply, shows_what_another_server_answers) {
  expect_refusal(502, "no\nbackend\n", Kind::unavailable, "HTTP status 502: no backend");
  expect_refusal(503, "", Kind::unavailable, "HTTP status 503");
  expect_refusal(200, "{}", Kind::unavailable, "HTTP status 200, not from etcd's JSON gateway: {}");
}

TEST(EtcdReply, does_not_repeat_a_password) {
  for (const char* body : {R"(bad: a"b)", R"(bad: {"password":"a\"b"})"})
    expect_refusal(400, body, Kind::unavailable,
                   "HTTP status 400: the response is not shown because it contains the credentials",
                   R"(a"b)");
}

TEST(EtcdReply, is_the_first_result_of_a_stream) {
  const auto reply = read_etcd_reply(
      {.status = 200, .body = "{\"result\":{\"TTL\":\"2\"}}\n{\"error\":{\"code\":1}}\n"}, "");
  ASSERT_TRUE(reply.has_value());
  EXPECT_EQ(number(*reply, "TTL"), 2);
}

}  // namespace
}  // namespace banyan::dashboard
