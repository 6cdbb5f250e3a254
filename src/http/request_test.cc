#include "http/request.h"

#include <gtest/gtest.h>

#include "http/response.h"

namespace banyan::http {
namespace {

using enum Parsed::Outcome;

constexpr Bytes kScrape =
    "GET /metrics?a=b HTTP/1.1\r\nHost: db1:9121\r\nUser-Agent: Prometheus/2.45\r\n\r\n";

Status error_of(Bytes input) {
  const Parsed parsed = parse_request(input);
  EXPECT_EQ(parsed.outcome, error) << input;
  return parsed.error;
}

bool keeps_alive(const std::string& version, const std::string& headers) {
  const std::string text = "GET / HTTP/" + version + "\r\nHost: h\r\n" + headers + "\r\n";
  const Parsed parsed = parse_request(text);
  EXPECT_EQ(parsed.outcome, request) << text;
  return parsed.request.keeps_alive;
}

TEST(HttpRequest, is_the_same_wherever_it_is_cut) {
  for (std::size_t size = 0; size < kScrape.size(); ++size)
    EXPECT_EQ(parse_request(kScrape.substr(0, size)).outcome, need_more) << size;
  const std::string two = std::string(kScrape) + "GET / HTTP/1.1\r\n";
  const Parsed parsed = parse_request(two);
  ASSERT_EQ(parsed.outcome, request);
  EXPECT_EQ(parsed.consumed, kScrape.size());
  EXPECT_EQ(parsed.request.method, "GET");
  EXPECT_EQ(parsed.request.path, "/metrics");
  EXPECT_EQ(parsed.request.query, "a=b");
  EXPECT_EQ(parsed.request.host, "db1:9121");
  EXPECT_EQ(parsed.request.authorization, "");
  EXPECT_TRUE(parsed.request.keeps_alive);
}

TEST(HttpRequest, may_be_typed_by_hand_or_come_through_a_proxy) {
  EXPECT_EQ(parse_request("GET /health HTTP/1.0\n\n").request.path, "/health");
  EXPECT_EQ(parse_request("\r\n\r\nGET /a HTTP/1.0\r\n\r\n").request.path, "/a");
  EXPECT_EQ(parse_request("GET http://db1:9121/a?b HTTP/1.0\r\n\r\n").request.path, "/a");
  EXPECT_EQ(parse_request("GET http://db1:9121 HTTP/1.0\r\n\r\n").request.path, "/");
  EXPECT_EQ(parse_request("OPTIONS * HTTP/1.0\r\n\r\n").request.path, "*");
}

TEST(HttpRequest, says_whether_the_connection_goes_on) {
  EXPECT_TRUE(keeps_alive("1.1", ""));
  EXPECT_FALSE(keeps_alive("1.1", "Connection: upgrade, Close\r\n"));
  EXPECT_FALSE(keeps_alive("1.0", ""));
  EXPECT_TRUE(keeps_alive("1.0", "CONNECTION:keep-alive\r\n"));
  EXPECT_FALSE(keeps_alive("1.1", "Content-Length: 5\r\n")) << "the body is not read";
  EXPECT_TRUE(keeps_alive("1.1", "Content-Length: 0\r\n"));
  EXPECT_FALSE(keeps_alive("1.1", "Transfer-Encoding: chunked\r\n"));
}

TEST(HttpRequest, that_is_wrong_gets_the_status_that_says_so) {
  EXPECT_EQ(error_of("PING\r\n"), Status::bad_request);
  EXPECT_EQ(error_of("GET /\r\n"), Status::bad_request);
  EXPECT_EQ(error_of("GET metrics HTTP/1.1\r\n"), Status::bad_request);
  EXPECT_EQ(error_of("GET /a b HTTP/1.1\r\n"), Status::bad_request);
  EXPECT_EQ(error_of("G(T / HTTP/1.1\r\n"), Status::bad_request);
  EXPECT_EQ(error_of("GET / HTTP/2.0\r\n"), Status::version_not_supported);
  EXPECT_EQ(error_of("GET / HTTP/1.1\r\n\r\n"), Status::bad_request) << "no Host";
  EXPECT_EQ(error_of("GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n"), Status::bad_request);
  EXPECT_EQ(error_of("GET / HTTP/1.1\r\nHost : a\r\n"), Status::bad_request);
  EXPECT_EQ(error_of("GET / HTTP/1.1\r\nHost: a\r\n folded\r\n"), Status::bad_request);
}

TEST(HttpRequest, must_say_clearly_where_its_body_ends) {
  const std::string post = "POST / HTTP/1.1\r\nHost: h\r\n";
  const std::string chunked = "Transfer-Encoding: Chunked\r\n", five = "Content-Length: 5\r\n";
  EXPECT_TRUE(parse_request(post + chunked + "\r\n").request.is_chunked);
  EXPECT_EQ(parse_request(post + five + five + "\r\n").request.body_size, 5U);
  EXPECT_EQ(error_of(post + five + chunked), Status::bad_request);
  EXPECT_EQ(error_of(post + chunked + five), Status::bad_request);
  EXPECT_EQ(error_of(post + five + "Content-Length: 6\r\n"), Status::bad_request);
  EXPECT_EQ(error_of(post + "Content-Length: five\r\n"), Status::bad_request);
  EXPECT_EQ(error_of(post + "Transfer-Encoding: gzip, chunked\r\n\r\n"), Status::not_implemented);
}

TEST(HttpRequest, says_whether_gzip_is_accepted) {
  const auto accepts = [](const std::string& list) {
    const std::string text = "GET / HTTP/1.0\r\nAccept-Encoding: " + list + "\r\n\r\n";
    return parse_request(text).request.accepts_gzip;
  };
  for (const char* list : {"gzip", "br, GZIP ; q=0.001", "*", "*;q=0, gzip"})
    EXPECT_TRUE(accepts(list)) << list;
  for (const char* list : {"", "identity", "gzip;q=0", "gzip; q=0.000, *", "*;q=0", "gzipped"})
    EXPECT_FALSE(accepts(list)) << list;
  EXPECT_FALSE(parse_request(kScrape).request.accepts_gzip);
}

TEST(HttpRequest, names_the_versions_that_the_client_has_cached) {
  EXPECT_TRUE(has_cached({.if_none_match = R"("a", W/"b")"}, R"("b")"));
  EXPECT_TRUE(has_cached({.if_none_match = "*"}, R"("b")"));
  EXPECT_FALSE(has_cached({.if_none_match = R"("ab")"}, R"("b")"));
  EXPECT_FALSE(has_cached({}, R"("b")"));
}

TEST(HttpRequest, can_be_kept_after_its_input_has_gone) {
  std::string input(kScrape);
  const KeptRequest kept(parse_request(input).request);
  input.assign(input.size(), '-');
  EXPECT_EQ(kept.request().path, "/metrics");
  EXPECT_EQ(kept.request().host, "db1:9121");
}

TEST(HttpRequest, has_an_end_within_eight_kilobytes) {
  const std::string path(kHeadBytesMax, 'a');
  EXPECT_EQ(error_of("GET /" + path), Status::uri_too_long);
  EXPECT_EQ(error_of("GET / HTTP/1.1\r\nX: " + path), Status::headers_too_large);
  EXPECT_EQ(error_of("GET / HTTP/1.1\r\nX: " + path + "\r\n\r\n"), Status::headers_too_large);
  EXPECT_EQ(error_of(std::string(kHeadBytesMax, '\n')), Status::uri_too_long);
}

TEST(HttpResponse, names_its_length_its_date_and_what_is_allowed) {
  const Response page{.body = "ok\n"};
  EXPECT_EQ(head_of(page, true, 784111777000),
            "HTTP/1.1 200 OK\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\n"
            "Content-Type: text/plain; charset=utf-8\r\nContent-Length: 3\r\n"
            "Cache-Control: no-store\r\n\r\n");
  const std::string stream = head_of({.headers = "A: b\r\n", .is_stream = true}, false, 0);
  EXPECT_EQ(stream.find("Content-Length"), std::string::npos);
  EXPECT_NE(stream.find("\r\nA: b\r\n"), std::string::npos);
  const std::string refusal = head_of({.status = Status::method_not_allowed}, false, 0);
  EXPECT_TRUE(refusal.starts_with("HTTP/1.1 405 Method Not Allowed\r\n"));
  EXPECT_NE(refusal.find("\r\nAllow: GET, HEAD\r\nConnection: close\r\n\r\n"), std::string::npos);
}

}  // namespace
}  // namespace banyan::http
