// Overloads of the commands in commands.inc for std::chrono types and for ranges of pairs. They are
// templates, so that calls with numbers and lists of words never become ambiguous.

// ---- Lifetimes. They are always sent in milliseconds, whatever the name of the function.
template <class Rep, class Period>
R<bool> expire(Word key, std::chrono::duration<Rep, Period> lifetime, const Words& more = {}) {
  return pexpire(key, detail::to_ms(lifetime), more);
}
template <class Rep, class Period>
R<bool> pexpire(Word key, std::chrono::duration<Rep, Period> lifetime, const Words& more = {}) {
  return pexpire(key, detail::to_ms(lifetime), more);
}
template <class Unit>
R<bool> expireat(Word key, std::chrono::time_point<std::chrono::system_clock, Unit> end,
                 const Words& more = {}) {
  return pexpireat(key, detail::to_ms(end.time_since_epoch()), more);
}
template <class Unit>
R<bool> pexpireat(Word key, std::chrono::time_point<std::chrono::system_clock, Unit> end,
                  const Words& more = {}) {
  return pexpireat(key, detail::to_ms(end.time_since_epoch()), more);
}
template <class Rep, class Period>
R<bool> setex(Word key, std::chrono::duration<Rep, Period> lifetime, Word value) {
  return psetex(key, detail::to_ms(lifetime), value);
}
template <class Rep, class Period>
R<bool> psetex(Word key, std::chrono::duration<Rep, Period> lifetime, Word value) {
  return psetex(key, detail::to_ms(lifetime), value);
}
template <class Rep, class Period>
R<bool> set(Word key, Word value, std::chrono::duration<Rep, Period> lifetime,
            const Words& more = {}) {
  return go<bool>({"SET", key, value, "PX", detail::to_ms(lifetime)}, more);
}
template <class Rep, class Period>
R<std::optional<std::string>> getex(Word key, std::chrono::duration<Rep, Period> lifetime) {
  return getex(key, {"PX", detail::to_ms(lifetime)});
}
template <class Rep, class Period>
R<bool> restore(Word key, std::chrono::duration<Rep, Period> lifetime, Word data,
                const Words& more = {}) {
  return restore(key, detail::to_ms(lifetime), data, more);
}

// ---- Timeouts of blocking commands, where zero means no limit, and idle times.
template <class Rep, class Period>
R<std::optional<std::pair<std::string, std::string>>> blpop(
    const Words& keys, std::chrono::duration<Rep, Period> timeout) {
  return blpop(keys, detail::to_wait_seconds(timeout));
}
template <class Rep, class Period>
R<std::optional<std::pair<std::string, std::string>>> brpop(
    const Words& keys, std::chrono::duration<Rep, Period> timeout) {
  return brpop(keys, detail::to_wait_seconds(timeout));
}
template <class Rep, class Period>
R<std::optional<std::string>> blmove(Word from, Word to, Word side, Word to_side,
                                     std::chrono::duration<Rep, Period> timeout) {
  return blmove(from, to, side, to_side, detail::to_wait_seconds(timeout));
}
template <class Rep, class Period>
R<std::int64_t> wait(Word replicas, std::chrono::duration<Rep, Period> timeout) {
  return wait(replicas, detail::to_wait_ms(timeout));
}
template <class Rep, class Period>
R<Reply> xautoclaim(Word key, Word group, Word consumer, std::chrono::duration<Rep, Period> idle,
                    Word first, const Words& more = {}) {
  return xautoclaim(key, group, consumer, detail::to_ms(idle), first, more);
}
template <class Rep, class Period>
R<Reply> xclaim(Word key, Word group, Word consumer, std::chrono::duration<Rep, Period> idle,
                const Words& ids) {
  return xclaim(key, group, consumer, detail::to_ms(idle), ids);
}

// ---- Maps and other ranges of pairs. The default type is for {{"a", 1}, {"b", 2}}.
template <class Range = detail::PairList, class Pair = detail::PairOf<Range>>
R<std::int64_t> hset(Word key, Range&& fields) {
  return hset(key, detail::PairWords<Pair>(fields).words());
}
template <class Range = detail::PairList, class Pair = detail::PairOf<Range>>
R<bool> mset(Range&& values) {
  return mset(detail::PairWords<Pair>(values).words());
}
template <class Range = detail::PairList, class Pair = detail::PairOf<Range>>
R<bool> msetnx(Range&& values) {
  return msetnx(detail::PairWords<Pair>(values).words());
}
template <class Range = detail::PairList, class Pair = detail::PairOf<Range>>
R<std::optional<std::string>> xadd(Word key, Word id, Range&& fields) {
  return xadd(key, id, detail::PairWords<Pair>(fields).words());
}
// The score can be either half of a pair. `more` takes options such as NX.
template <class Range, class Pair = detail::PairOf<Range>>
R<std::int64_t> zadd(Word key, Range&& members, const Words& more = {}) {
  return go<std::int64_t>(
      {"ZADD", key}, more,
      detail::PairWords<Pair>(members, detail::is_score_second<Pair>()).words());
}
