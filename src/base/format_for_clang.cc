// Debian's libfmt is compiled by gcc, and clang gives one of its functions another symbol name than
// gcc does. Builds with clang find that function here.
#if defined(__clang__) && !defined(FMT_HEADER_ONLY)

#include <fmt/format.h>

template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&, fmt::string_view,
                                            fmt::format_args, fmt::detail::locale_ref);

#endif
