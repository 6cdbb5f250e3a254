// Interval: a parameter that accepts any std::chrono::duration.
//
// Invariants   The length is rounded up to whole milliseconds, so a positive one never becomes
//              zero. It is limited to a thousand years in either direction, because the implicit
//              conversion of a value such as hours::max() to milliseconds would overflow.
// Threads      A value.
#pragma once

#include <chrono>
#include <type_traits>

namespace banyan::v1 {

using Duration = std::chrono::milliseconds;

class Interval {
 public:
  constexpr Interval() = default;
  template <class Rep, class Period>
  constexpr Interval(const std::chrono::duration<Rep, Period>& length) : length_(kLongest) {
    const std::chrono::duration<double, std::milli> roughly = length;
    if (roughly < -kLongest)
      length_ = -kLongest;
    else if (roughly < kLongest)
      length_ = std::chrono::ceil<Duration>(length);
  }
  // For wrappers such as std::atomic<Duration>.
  template <class Wrapper,
            class = std::enable_if_t<std::is_convertible_v<const Wrapper&, Duration>>>
  constexpr Interval(const Wrapper& length) : Interval(static_cast<Duration>(length)) {}

  constexpr Duration length() const { return length_; }

 private:
  static constexpr Duration kLongest = std::chrono::hours(24) * 365'000;

  Duration length_{0};
};

namespace detail {

constexpr Duration::rep to_ms(Interval time) { return time.length().count(); }

// Converts the timeout of a blocking command. Servers refuse a negative timeout, and treat zero as
// unlimited.
constexpr Duration::rep to_wait_ms(Interval time) { return to_ms(time) < 0 ? 1 : to_ms(time); }
constexpr double to_wait_seconds(Interval time) {
  return static_cast<double>(to_wait_ms(time)) / 1000;
}

}  // namespace detail

}  // namespace banyan::v1
