//! Labels that the lists share, and those of parked submissions and the audit log.

labels! {
    DownloadCsv "Download as CSV" "下载 CSV"
    WrongFilter "Invalid filter" "筛选条件有误"
    WithoutWrongFilter "Show the page without it" "去掉该条件后显示"
    FillInOne "Fill in at least one of these fields: {}" "请至少填写以下一项：{}"
    SearchWordsHint "Parts of names or IDs, in any order" "部分名称或编号"
    IdOrPartOfName "ID or part of a name" "编号或名称"
    NewOrKnownId "A new or existing ID" "新的或已有的编号"
    WhichIsMeant "Which one does “{}” mean?" "“{}”指的是哪一个？"
    UseAsId "Use my text as the ID" "将输入的内容作为编号"

    // Parked work.
    RedriveThese "Redrive {}" "重新投递 {} 项"
    ChooseParkedToCancel "Choose parked submissions to cancel" "选择要撤回的搁置提交"
    DismissThese "Dismiss {}" "关闭 {} 项"
    GroupsNeedNoFilter "To act on a whole group, clear the search and the time filter. You can also select rows below."
        "要处理整个分组，请去掉搜索词和时间条件，或在下方勾选。"
    ChooseCauseForAll "To act on a cause across all problems, click that cause."
        "要一次处理所有题目中的同一起因，请点击该起因。"
    RedriveAllProblems "Redrive this cause in all problems" "重新投递所有题目中此起因的搁置项"
    DismissAllProblems "Dismiss this cause in all problems" "关闭所有题目中此起因的搁置项"
    ParkedNeedOperator "for an operator" "等待操作员处理"
    NothingIsParked "nothing is parked" "无需操作员处理"

    // The audit log.
    SearchAuditWords "Person, action, reason, user, problem or ID" "操作者、操作、原因、用户、题目或编号"
    AffectedSubmissions "Submissions: {}" "提交：{} 个"
    AffectedFirst "The first {} of {} submissions" "前 {} 个提交，共 {} 个"
    MoreFilters "More filters" "更多筛选条件"
    Create "Create" "创建"
    NewReplay "Replay events" "重放事件"
}
