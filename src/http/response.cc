#include "http/response.h"

#include <fmt/format.h>

#include <array>
#include <chrono>

namespace banyan::http {
namespace {

// "Sun, 06 Nov 1994 08:49:37 GMT"
std::string date_text(UnixMs now) {
  using namespace std::chrono;
  constexpr std::array kDays = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr std::array kMonths = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                  "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const sys_seconds second(floor<seconds>(milliseconds(now)));
  const sys_days day = floor<days>(second);
  const year_month_day date(day);
  const hh_mm_ss time(second - day);
  return fmt::format("{}, {:02} {} {:04} {:02}:{:02}:{:02} GMT", kDays[weekday(day).c_encoding()],
                     unsigned{date.day()}, kMonths[unsigned{date.month()} - 1], int{date.year()},
                     time.hours().count(), time.minutes().count(), time.seconds().count());
}

}  // namespace

const char* reason_of(Status status) {
  switch (status) {
    case Status::ok:
      return "OK";
    case Status::not_modified:
      return "Not Modified";
    case Status::bad_request:
      return "Bad Request";
    case Status::unauthorized:
      return "Unauthorized";
    case Status::forbidden:
      return "Forbidden";
    case Status::not_found:
      return "Not Found";
    case Status::method_not_allowed:
      return "Method Not Allowed";
    case Status::conflict:
      return "Conflict";
    case Status::content_too_large:
      return "Content Too Large";
    case Status::uri_too_long:
      return "URI Too Long";
    case Status::too_many_requests:
      return "Too Many Requests";
    case Status::headers_too_large:
      return "Request Header Fields Too Large";
    case Status::not_implemented:
      return "Not Implemented";
    case Status::bad_gateway:
      return "Bad Gateway";
    case Status::unavailable:
      return "Service Unavailable";
    case Status::version_not_supported:
      return "HTTP Version Not Supported";
  }
  return "Unknown";
}

std::string head_of(const Response& response, bool keeps_alive, UnixMs now) {
  const bool has_length = !response.is_stream && response.status != Status::not_modified;
  return fmt::format(
      "HTTP/1.1 {} {}\r\nDate: {}\r\nContent-Type: {}\r\n{}"
      "Cache-Control: {}\r\n{}{}{}\r\n",
      static_cast<int>(response.status), reason_of(response.status), date_text(now), response.type,
      has_length ? fmt::format("Content-Length: {}\r\n", response.body.size()) : "",
      response.may_be_kept ? "private, no-cache" : "no-store", response.headers,
      response.status == Status::method_not_allowed ? "Allow: GET, HEAD\r\n" : "",
      keeps_alive ? "" : "Connection: close\r\n");
}

}  // namespace banyan::http
